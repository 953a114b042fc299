package dev.cetera.raft;

/// Decides when a voter sends pre-votes after it has seen that its leader's process is gone. All voters see that at the
/// same time, and pre-votes are not exclusive, so they are ranked: by their logs, then by ID. It affects only timing.
/// Confined to its [Raft].
final class EarlyElection {
    /// The delay for each voter with a higher ID, if more than two remain and a pre-vote can succeed without the best.
    private static final int STAGGER_TICKS = 2;

    private final long self;
    private final Log log;
    private int delayTicks;
    private boolean hasYielded;

    EarlyElection(long self, long lostLeader, Membership members, Log log) {
        this.self = self;
        this.log = log;
        int remaining = 0;
        int ahead = 0;
        for (long id : members.memberIds()) {
            if (id != lostLeader && members.isVoter(id)) {
                remaining++;
                ahead += id > self ? 1 : 0;
            }
        }
        delayTicks = remaining > 2 ? ahead * STAGGER_TICKS : 0;
    }

    void tick() {
        delayTicks = Math.max(0, delayTicks - 1);
    }

    boolean isDue() {
        return !hasYielded && delayTicks == 0;
    }

    /// Returns whether this member ranks above a pre-candidate, and then campaigns without further delay. Otherwise
    /// it yields until its election timeout.
    boolean contests(Message.VoteRequest request) {
        hasYielded |= !ranksAbove(self, log, request);
        delayTicks = 0;
        return !hasYielded;
    }

    /// Returns whether the member `self` ranks above the sender of a request.
    static boolean ranksAbove(long self, Log log, Message.VoteRequest request) {
        boolean hasEqualLog = request.lastTerm() == log.lastTerm() && request.lastIndex() == log.lastIndex();
        return hasEqualLog ? self > request.from() : !log.isUpToDate(request.lastTerm(), request.lastIndex());
    }
}
