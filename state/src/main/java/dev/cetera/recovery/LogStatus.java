package dev.cetera.recovery;

import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.disk.Disk;
import java.nio.file.Path;

/// Whether a member's log has everything that its ID has acknowledged. Raft assumes that it does.
///
/// This is the only place that decides it: [#of] from the directory, and [#after] from what the member has heard since.
/// Votes, recoveries, restores and the way back to etcd all use the result. Immutable.
public record LogStatus(State state, Contents contents) {
    /// The term of the entries that a bootstrap or a restore writes. Every leader has a later one.
    public static final long BOOTSTRAP_TERM = 1;

    /// The status of a member that has caught up with its cluster.
    public static final LogStatus COMPLETE = new LogStatus(State.COMPLETE, Contents.ENTRIES);

    /// What is known of the ID's past. An empty file in the member directory, the *marker*, stores it.
    public enum State {
        /// The log has all that counts of that past. There is no marker.
        COMPLETE,
        /// The log is new, and it is not known whether the ID has run before.
        NEW,
        /// The ID has run with another log, and this one has yet to catch up.
        LOST;

        /// Returns the state that a member directory's marker records.
        public static State read(Disk disk, Path memberDir) {
            return disk.exists(LOST.marker(memberDir)) ? LOST : disk.exists(NEW.marker(memberDir)) ? NEW : COMPLETE;
        }

        /// Returns the marker of an incomplete state.
        public Path marker(Path memberDir) {
            return memberDir.resolve(this == LOST ? RecoveryFiles.LOST_LOG : "new-log");
        }
    }

    public enum Contents {
        /// At most the entries that every initial member derives from its flags.
        NOTHING,
        /// A restored backend, and no entry of a leader.
        RESTORE,
        /// Entries or a snapshot of a leader.
        ENTRIES
    }

    /// What a stopped member's files show.
    ///
    /// @param snapshotTerm the term of the raft snapshot from which it starts, or 0
    /// @param backendIndex the backend's consistent index
    /// @param isBackendForeign whether a program other than a Cetera member has written the backend last
    public record Directory(
            State marker,
            long lastTerm,
            long lastIndex,
            long snapshotTerm,
            long snapshotIndex,
            long backendIndex,
            boolean isBackendForeign) {}

    /// What a running member finds out.
    public enum Evidence {
        /// A peer lists client URLs under its ID. It publishes its own only with a complete log.
        EARLIER_RUN,
        /// A leader, or a candidate with a leader's entries, lists none.
        NO_EARLIER_RUN,
        /// Every other voter has responded, and none lists client URLs of any member.
        NO_VOTER_HAS_RUN,
        /// It has stored an entry or a snapshot of a leader.
        LEADER_ENTRY,
        /// It leads, or has stored all that a leader had committed when the other voters confirmed that leader.
        CAUGHT_UP
    }

    public static LogStatus of(Directory directory) {
        if (directory.lastTerm > BOOTSTRAP_TERM) {
            // A backend that came with a leader's snapshot is foreign too, until the member's next commit.
            boolean isReceived =
                    directory.snapshotTerm > BOOTSTRAP_TERM && directory.backendIndex <= directory.snapshotIndex;
            // etcd ignores the marker, so it has voted and acknowledged entries with this log.
            boolean hasRunEtcd = directory.isBackendForeign && !isReceived;
            return new LogStatus(hasRunEtcd ? State.COMPLETE : directory.marker, Contents.ENTRIES);
        }
        if (directory.snapshotTerm != BOOTSTRAP_TERM) {
            return new LogStatus(directory.marker, Contents.NOTHING);
        }
        // A restore writes no marker, and one entry for each member. An only member has no peer that could know more.
        boolean isUnasked = directory.marker == State.COMPLETE && directory.isBackendForeign && directory.lastIndex > 1;
        return new LogStatus(isUnasked ? State.NEW : directory.marker, Contents.RESTORE);
    }

    public LogStatus after(Evidence evidence) {
        return switch (evidence) {
            case EARLIER_RUN -> state == State.NEW ? with(State.LOST) : this;
            case NO_EARLIER_RUN -> state == State.NEW ? with(State.COMPLETE) : this;
            // The earlier run was in the cluster that a restore of all voters has replaced.
            case NO_VOTER_HAS_RUN -> isRestoredAgain() ? with(State.NEW) : this;
            case LEADER_ENTRY -> new LogStatus(state, Contents.ENTRIES);
            case CAUGHT_UP -> with(State.COMPLETE);
        };
    }

    private LogStatus with(State next) {
        return new LogStatus(next, contents);
    }

    public boolean isComplete() {
        return state == State.COMPLETE;
    }

    /// Returns whether the member is known to lack entries, and so must not count towards a quorum.
    public boolean abstains() {
        return state == State.LOST;
    }

    /// A new cluster needs candidates, and a log without a leader's entries wins no vote of a member that has some.
    public boolean mayCampaign() {
        return isComplete() || (state == State.NEW && contents != Contents.ENTRIES);
    }

    /// Returns whether a cluster that continued from this member alone might replace a store by an empty one.
    public boolean mayBeEmptied() {
        return !isComplete() && contents == Contents.NOTHING;
    }

    /// Like [#mayBeEmptied], where a peer has confirmed it.
    public boolean isEmptied() {
        return abstains() && contents == Contents.NOTHING;
    }

    /// Returns whether the member has only a restored backend, under an ID that has run before.
    public boolean isRestoredAgain() {
        return abstains() && contents == Contents.RESTORE;
    }

    /// Sets the fields from which a [RecoveryPlan] learns this status.
    public MemberReport.Builder addTo(MemberReport.Builder report) {
        return report.setAbstains(abstains()).setCompleteLog(isComplete()).setMayBeEmptied(mayBeEmptied());
    }
}
