package dev.cetera.raft;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.infra.Blackhole;

/// Measures raft's work for an entry, from proposal or receipt to delivery for applying. An operation is one entry. The
/// disk, the peers and the state machine respond immediately.
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class RaftBench {
    /// The number of entries that accumulate during an fsync under load.
    static final int BATCH = 64;

    /// A log in memory as long as a member's, so that an entry lives as long as it would there.
    private static final long RETAINED_ENTRIES = 5_000;

    /// A put of an 8-byte key and a 256-byte value.
    private static final byte[] DATA = new byte[300];

    private final Driver singleVoter;
    private final Driver leader;
    private final Driver follower;

    public RaftBench() {
        singleVoter = Driver.newLeader(ConfState.of(List.of(1L)));
        leader = Driver.newLeader(IsolatedMember.THREE_VOTERS);
        follower = Driver.newFollower();
    }

    @Benchmark
    public void committedByOneVoter(Blackhole out) {
        singleVoter.propose(1, out);
    }

    @Benchmark
    @OperationsPerInvocation(BATCH)
    public void committedByOneVoterInBatches(Blackhole out) {
        singleVoter.propose(BATCH, out);
    }

    @Benchmark
    public void committedByThreeVoters(Blackhole out) {
        leader.propose(1, out);
    }

    @Benchmark
    @OperationsPerInvocation(BATCH)
    public void committedByThreeVotersInBatches(Blackhole out) {
        leader.propose(BATCH, out);
    }

    @Benchmark
    public void followed(Blackhole out) {
        follower.receive(1, out);
    }

    @Benchmark
    @OperationsPerInvocation(BATCH)
    public void followedInBatches(Blackhole out) {
        follower.receive(BATCH, out);
    }

    @Benchmark
    public void heartbeatAndTick(Blackhole out) {
        follower.receiveHeartbeat(out);
    }

    /// Member 1, with simulated peers, disk and state machine.
    private static final class Driver {
        final Raft raft;
        private final long term;
        private final long[] peers;

        private Driver(Raft raft, long... peers) {
            this.raft = raft;
            this.term = raft.status().term();
            this.peers = peers;
        }

        static Driver newLeader(ConfState conf) {
            var raft = IsolatedMember.withConf(conf).becomeLeader().raft;
            var driver = new Driver(
                    raft,
                    conf.voters().stream()
                            .mapToLong(Long::longValue)
                            .filter(id -> id != 1)
                            .toArray());
            driver.acknowledge();
            return driver;
        }

        static Driver newFollower() {
            var member = IsolatedMember.withLog();
            member.receive(IsolatedMember.heartbeat(2, 1, 0));
            return new Driver(member.raft, 2);
        }

        void propose(int entries, Blackhole out) {
            for (int i = 0; i < entries; i++) {
                if (!(raft.propose(DATA) instanceof ProposalResult.Accepted)) {
                    throw new IllegalStateException("a proposal was refused");
                }
            }
            settle(out);
            acknowledge();
            settle(out);
            compactLog();
        }

        private void acknowledge() {
            for (long peer : peers) {
                requireNoError(raft.step(IsolatedMember.accepted(peer, term, raft.lastIndex())));
            }
        }

        void receive(int entries, Blackhole out) {
            long last = raft.lastIndex();
            var received = new Entry[entries];
            for (int i = 0; i < entries; i++) {
                received[i] = new Entry(1, last + 1 + i, EntryType.NORMAL, DATA);
            }
            requireNoError(raft.step(IsolatedMember.append(2, 1, 1, last, last, received)));
            settle(out);
            compactLog();
        }

        void receiveHeartbeat(Blackhole out) {
            requireNoError(raft.step(IsolatedMember.heartbeat(2, 1, 0)));
            raft.tick();
            settle(out);
        }

        private void compactLog() {
            raft.compact(raft.lastIndex() - RETAINED_ENTRIES);
        }

        private void settle(Blackhole out) {
            while (raft.hasReady()) {
                var ready = raft.ready();
                out.consume(ready);
                if (ready.write() != null) {
                    raft.onPersisted(ready.write().token());
                }
                if (!ready.committedEntries().isEmpty()) {
                    raft.appliedTo(ready.committedEntries().getLast().index());
                }
            }
        }

        private static void requireNoError(@Nullable StepError stepError) {
            if (stepError != null) {
                throw new IllegalStateException(stepError.text());
            }
        }
    }
}
