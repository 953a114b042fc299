package dev.cetera.node.failover;

import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.Membership;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.raft.ConfState;
import dev.cetera.raft.Raft;
import dev.cetera.raft.Role;
import dev.cetera.version.Version;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Decides at the leader which voters are preferred for their `--leader-priority`, and when to yield to one. A member
/// creates it once a peer has reported a priority other than its own. Confined to the "raft" loop.
///
/// Each change of leader renews all leases in full. The leader therefore yields only to a voter that has had no fault
/// for a long *wait* within this term, which also keeps an operator's transfer in effect for that long.
/// [ShortTerms] extends the wait of a voter that is fit only until it leads.
final class PriorityPolicy {
    /// The part of the wait for which the leader stays after a change or a snapshot, because further steps may follow.
    private static final int QUIET_DIVISOR = 10;

    /// The part of the wait for which a transfer is put off if a higher priority is about to complete its own wait.
    private static final int PATIENCE_DIVISOR = 60;

    private static final String SLOW_DISK = "its disk is too slow or full";

    /// A peer that has reported a priority, as observed in this term.
    private static final class Candidate {
        int priority;

        /// Why it cannot be preferred, or null.
        @Nullable
        String fault;

        /// The consecutive ticks without a fault, and with a priority above the leader's.
        long fitTicks;

        /// The fault that last restarted its wait, or null.
        @Nullable
        String lastFault;

        /// The consecutive ticks for which it has lacked a link that the leader has.
        long unlinkedTicks;

        /// The leader's last index of `sampleTicks` ago, which the peer has yet to acknowledge.
        long sampleIndex;

        long sampleTicks;

        /// The ticks that it took to acknowledge the previous sample.
        long lagTicks = Integer.MAX_VALUE;

        /// Whether a transfer to it has begun in this term. If the term lasts, that transfer has failed.
        boolean wasTried;
    }

    private final int ownPriority;
    private final long waitTicks;
    private final Thresholds thresholds;
    private final PeerLinks links;
    private final Successors successors;
    private final ShortTerms shortTerms;
    private final RaftTransport transport;
    private final Supplier<Membership> membership;
    private final Map<Long, Candidate> candidates = new TreeMap<>();

    private long term;
    private ConfState conf = ConfState.NONE;
    private @Nullable Version version;

    /// The latest event that puts off all transfers, and the ticks for which it still does.
    private String delayReason = "";

    private long delayTicks;

    PriorityPolicy(
            int ownPriority,
            long waitTicks,
            Thresholds thresholds,
            HealthMonitor monitor,
            RaftTransport transport,
            Supplier<Membership> membership) {
        this.ownPriority = ownPriority;
        this.waitTicks = waitTicks;
        this.thresholds = thresholds;
        this.links = monitor.links;
        this.successors = monitor.successors;
        this.shortTerms = new ShortTerms(waitTicks, links);
        this.transport = transport;
        this.membership = membership;
    }

    /// Observes the peers, and passes the resulting preferences to [Successors].
    ///
    /// @param transferTerm the latest term that a transfer has begun
    void tick(Raft raft, long transferTerm) {
        var status = raft.status();
        shortTerms.tick(status, transferTerm);
        if (status.role() != Role.LEADER || status.term() != term) {
            term = status.term();
            candidates.clear();
        }
        observeChanges(raft);
        if (status.role() == Role.LEADER) {
            candidates.keySet().removeIf(id -> links.lastPriority(id) == null);
            links.peers().forEach(id -> observe(raft, id));
        }
        successors.setPreferences(preferences());
    }

    private void observeChanges(Raft raft) {
        var members = membership.get();
        delayTicks = Math.max(0, delayTicks - 1);
        if (raft.isReconfiguring() || !raft.confState().equals(conf)) {
            delay("a change of members is in progress or has just ended");
        } else if (members.downgradeTarget() != null || !Objects.equals(members.version(), version)) {
            delay("a change of release is in progress or has just ended");
        } else if (raft.isSendingSnapshot()) {
            delay("the leader is sending a snapshot or has just sent one");
        }
        conf = raft.confState();
        version = members.version();
    }

    private void delay(String reason) {
        delayReason = reason;
        delayTicks = waitTicks / QUIET_DIVISOR;
    }

    private void observe(Raft raft, long id) {
        var priority = links.lastPriority(id);
        if (priority == null) {
            return;
        }
        var candidate = candidates.computeIfAbsent(id, _ -> new Candidate());
        candidate.priority = priority;
        candidate.sampleTicks++;
        if (raft.matchIndex(id) >= candidate.sampleIndex) {
            candidate.lagTicks = candidate.sampleIndex == 0 ? candidate.lagTicks : candidate.sampleTicks;
            candidate.sampleIndex = raft.lastIndex();
            candidate.sampleTicks = 0;
        }
        candidate.fault = findFault(raft.status().id(), id, candidate);
        // A slow disk often shows first as a vaguer fault.
        if (candidate.fault != null && (candidate.fitTicks > 0 || candidate.fault.equals(SLOW_DISK))) {
            candidate.lastFault = candidate.fault;
        }
        candidate.fitTicks = candidate.fault == null && priority > ownPriority ? candidate.fitTicks + 1 : 0;
    }

    private @Nullable String findFault(long self, long id, Candidate candidate) {
        var report = links.report(id);
        if (report == null) {
            return "the leader receives no reports from it";
        }
        var linkFault = missingLink(id, report)
                .map(other -> "it has no link to member " + MemberId.text(other))
                .or(() -> failingCaller(self, id)
                        .map(other -> "member " + MemberId.text(other) + " cannot connect to its peer URL"));
        candidate.unlinkedTicks = linkFault.isPresent() ? candidate.unlinkedTicks + 1 : 0;
        if (!conf.voters().contains(id)) {
            return "it is a learner";
        } else if (report.candidacy().isStopping()) {
            return "it is stopping";
        } else if (successors.isUnresponsive(id)) {
            return "it does not acknowledge the leader's messages";
        } else if (report.isUnreliable() || report.candidacy().wouldHandOver() || links.acknowledgesLate(id)) {
            return SLOW_DISK;
        } else if (candidate.unlinkedTicks > thresholds.settle()) {
            // The links also differ for a moment whenever a third member starts or stops.
            return linkFault.orElseThrow();
        } else if (!report.canLead()) {
            return "it is starting, behind, diverged or on a slow disk";
        }
        return report.isReady() ? null : "it is not ready";
    }

    /// Returns a member that the leader reaches and the peer does not.
    private Optional<Long> missingLink(long id, HealthReport report) {
        var connected = links.connected();
        return links.peers().stream()
                .filter(other -> other != id)
                .filter(other -> connected.contains(other)
                        ? !report.connected().contains(other)
                        : report.candidacy().unlinked().contains(other) && transport.receivesFrom(other))
                .findFirst();
    }

    /// Returns a member that cannot connect to the peer, but is this leader or can connect to it. Raft's messages pass
    /// on the peer's own connections, but a follower must connect to its leader to renew a lease.
    private Optional<Long> failingCaller(long self, long id) {
        if (!transport.receivesFrom(id)) {
            return Optional.of(self);
        }
        return links.reports().entrySet().stream()
                .filter(entry -> {
                    var unlinked = entry.getValue().candidacy().unlinked();
                    return unlinked.contains(id) && !unlinked.contains(self);
                })
                .map(Map.Entry::getKey)
                .findFirst();
    }

    /// A transfer holds all writes until its target has the whole log. A distant voter never has it under load, so
    /// its lag is measured in time.
    private boolean canTakeOver(long id, Candidate candidate) {
        return candidate.fault == null
                && candidate.unlinkedTicks == 0
                && Math.max(candidate.lagTicks, candidate.sampleTicks) <= thresholds.promptAcknowledgment()
                && successors.isFit(id);
    }

    /// The lowest priority is not preferred, so equal priorities leave the ranking as it is. The target of a failed
    /// transfer comes last, so that a handover for a fault does not fail in the same way.
    private Map<Long, Integer> preferences() {
        int lowest = lowestPriority();
        var preferences = new HashMap<Long, Integer>();
        candidates.forEach((id, candidate) -> {
            if (candidate.wasTried) {
                preferences.put(id, -1);
            } else if (candidate.priority > lowest && canTakeOver(id, candidate)) {
                preferences.put(id, candidate.priority - lowest);
            }
        });
        return preferences;
    }

    private int lowestPriority() {
        return candidates.keySet().stream()
                .filter(id -> conf.voters().contains(id) && links.report(id) != null)
                .mapToInt(this::priorityOf)
                .reduce(ownPriority, Math::min);
    }

    int priorityOf(long id) {
        return Objects.requireNonNull(candidates.get(id)).priority;
    }

    /// Returns whether a running voter has a higher priority than the best successor, and may be able to take over
    /// shortly. A member that has just started is ready an election timeout before it is fit.
    boolean expectsBetterSuccessor(List<Long> ranking) {
        if (ranking.isEmpty()) {
            return false;
        }
        var best = candidates.get(ranking.getFirst());
        int bestPriority = best == null ? lowestPriority() : best.priority;
        return ranking.stream().anyMatch(id -> {
            var candidate = candidates.get(id);
            var report = links.report(id);
            return candidate != null
                    && candidate.priority > bestPriority
                    && !candidate.wasTried
                    && report != null
                    && !report.isUnreliable()
                    && !report.candidacy().wouldHandOver()
                    && !report.candidacy().isStopping();
        });
    }

    /// Returns the voter to yield to now, if any.
    OptionalLong target() {
        // The waits of one term begin a few ticks apart, which must not cost a second transfer.
        long patienceTicks = waitTicks / PATIENCE_DIVISOR;
        var best = candidates.entrySet().stream()
                .filter(entry -> entry.getValue().fitTicks >= shortTerms.waitTicks(entry.getKey()) - patienceTicks
                        && canTakeOver(entry.getKey(), entry.getValue()))
                .max(Map.Entry.comparingByValue(Comparator.<Candidate>comparingInt(candidate -> candidate.priority)
                        .thenComparingLong(candidate -> candidate.fitTicks)))
                .orElse(null);
        if (best == null || best.getValue().fitTicks < shortTerms.waitTicks(best.getKey()) || delayTicks > 0) {
            return OptionalLong.empty();
        }
        return OptionalLong.of(best.getKey());
    }

    /// Records a transfer to the [#target], and starts its wait again in case that fails.
    void onTransfer(long target) {
        var candidate = Objects.requireNonNull(candidates.get(target));
        candidate.fitTicks = 0;
        candidate.wasTried = true;
        delay("a transfer for priority is in progress or has just failed");
    }

    /// Returns why each peer with a priority above this leader's does not lead.
    Map<Long, String> obstacles() {
        var obstacles = new TreeMap<Long, String>();
        candidates.forEach((id, candidate) -> {
            if (candidate.priority > ownPriority) {
                obstacles.put(id, obstacle(id, candidate));
            }
        });
        return obstacles;
    }

    private String obstacle(long id, Candidate candidate) {
        if (candidate.fault != null) {
            return candidate.fault;
        } else if (candidate.fitTicks < shortTerms.waitTicks(id)) {
            return (candidate.wasTried ? "a transfer to it has not succeeded, and " : "") + "it has been fit for "
                    + seconds(candidate.fitTicks) + " of " + seconds(shortTerms.waitTicks(id)) + " s"
                    + shortTerms.describe(id)
                    + (candidate.lastFault == null ? "" : " (last fault: " + candidate.lastFault + ")");
        } else if (delayTicks > 0) {
            return delayReason;
        }
        return canTakeOver(id, candidate)
                ? "a probe of its disk, or another transfer, goes first"
                : "it lags behind the leader";
    }

    private long seconds(long ticks) {
        return ticks * thresholds.tickMillis() / 1000;
    }
}
