package dev.cetera.node.integrity;

import static java.util.concurrent.TimeUnit.DAYS;
import static java.util.concurrent.TimeUnit.HOURS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.apply.StateMachine;
import dev.cetera.cluster.Member;
import dev.cetera.config.MemberSetting;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.mvcc.KvHash;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.CompletableFutures;
import dev.cetera.node.integrity.HashTally.Result;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Compares the hash of this member's keys with those of the other voters. If a majority has another hash twice in a
/// row, this member has diverged. It raises no alarm, because that would stop the writes of all members.
///
/// A hash scans the backend, and etcd applies no write meanwhile. So the peers are queried one at a time, those of etcd
/// and the leader last, and only until a majority has one hash. In a healthy cluster of three, that is one peer.
///
/// A member that has diverged keeps comparing, and serves again once a majority has its revisions and its hash.
///
/// Confined to the thread that ticks, except for the steps of a round. These own the state while `running` is set.
public final class HashCheck {
    private static final int MIN_VOTERS = 3;

    /// The pause between this member's hash and the first request, so that the peers have applied its revision.
    private static final long REVISION_AGE_NANOS = MILLISECONDS.toNanos(300);

    /// How long a peer may take for its scan.
    private static final long TIMEOUT_NANOS = MINUTES.toNanos(5);

    /// The pause after a round that has settled nothing. It grows with each further one that has scanned the backend.
    private static final long FIRST_RETRY_NANOS = SECONDS.toNanos(10);

    private static final int RETRY_FACTOR = 4;

    private static final Log LOG = Log.of("etcdserver");

    /// When a member compares, and whom it believes.
    ///
    /// @param autopilot whether a CORRUPT alarm starts a comparison, and members of etcd count towards a majority
    /// @param maxEtcdScanBytes the backend size above which a peer of etcd is queried only after a difference
    public record Policy(long firstDelayNanos, long intervalNanos, boolean autopilot, long maxEtcdScanBytes) {
        /// etcd scans this much in about 0.2 s. The gigabytes of a large store would time out its clients' requests.
        private static final long MAX_ETCD_SCAN_BYTES = 256 << 20;

        public static Policy of(MemberConfig config) {
            return config.settings().get(MemberSetting.AUTOPILOT)
                    ? new Policy(SECONDS.toNanos(10), HOURS.toNanos(1), true, Long.MAX_VALUE)
                    : new Policy(MINUTES.toNanos(10), DAYS.toNanos(1), false, MAX_ETCD_SCAN_BYTES);
        }
    }

    /// The member whose keys are compared.
    ///
    /// @param leader supplies the leader's ID, or 0
    /// @param version supplies the version whose features all members have
    public record Self(long id, StateMachine machine, LongSupplier leader, Supplier<Version> version) {}

    /// A comparison that has this member's hash, and waits to query the peers.
    private record Round(long epoch, List<Member> peers, HashTally tally) {}

    private record Peer(Member member, boolean isCetera) {}

    private final Self self;
    private final DivergenceVerdict verdict;
    private final DivergenceCheck revisions;
    private final RaftTransport transport;
    private final PeerClient client;
    private final TimeSource time;
    private final BlockingExecutor executor;
    private final Policy policy;

    private volatile boolean running;
    private @Nullable Round waitingRound;
    private long nextStepNanos;
    private long retryNanos = FIRST_RETRY_NANOS;
    private long seenEpoch;
    private boolean wasOutvoted;
    private boolean wasAlarmActive;

    /// @param executor computes this member's hash
    public HashCheck(
            Self self,
            DivergenceVerdict verdict,
            DivergenceCheck revisions,
            NodeEnvironment environment,
            BlockingExecutor executor,
            Policy policy) {
        this.self = self;
        this.verdict = verdict;
        this.revisions = revisions;
        this.transport = environment.transport();
        this.client = environment.peers();
        this.time = environment.time();
        this.executor = executor;
        this.policy = policy;
        this.seenEpoch = verdict.epoch();
        this.nextStepNanos = time.nanos() + (hasDiverged() ? 0 : policy.firstDelayNanos());
    }

    /// Takes the step that is due, if any. Called every 500 ms, from one thread.
    public void tick() {
        if (running || !verdict.isEnabled() || self.leader().getAsLong() == 0) {
            return;
        }
        long now = time.nanos();
        followEpoch(now);
        boolean isAlarmActive = self.machine().alarms().isActive(AlarmType.CORRUPT);
        if (policy.autopilot() && isAlarmActive && !wasAlarmActive && waitingRound == null) {
            nextStepNanos = now;
        }
        wasAlarmActive = isAlarmActive;
        if (now - nextStepNanos < 0) {
            return;
        }
        var round = waitingRound;
        waitingRound = null;
        running = true;
        var _ = (round == null ? begin() : finish(round)).whenComplete((_, error) -> {
            if (error != null) {
                LOG.debug("cannot compare hashes: "
                        + CompletableFutures.unwrap(error).getMessage());
                pause(FIRST_RETRY_NANOS);
            }
            running = false;
        });
    }

    /// Forgets what earlier rounds have found if the backend or the verdict has changed since.
    private void followEpoch(long now) {
        long epoch = verdict.epoch();
        if (epoch != seenEpoch) {
            seenEpoch = epoch;
            waitingRound = null;
            wasOutvoted = false;
            retryNanos = FIRST_RETRY_NANOS;
            if (hasDiverged()) {
                nextStepNanos = now + policy.firstDelayNanos();
            }
        }
    }

    /// Chooses the peers, and hashes the local keys if these peers can settle anything.
    private CompletableFuture<Void> begin() {
        var voters = voters();
        var peers = voters.stream()
                .filter(member -> member.id() != self.id()
                        && transport.activeSince(member.id()).isPresent())
                .toList();
        if (!Feature.HASH_KV.in(self.version().get())) {
            return CompletableFuture.completedFuture(null);
        }
        if (hasDiverged()) {
            return revisions.votersWithSameRevisions().thenCompose(this::hashForAgreement);
        }
        return voters.size() >= MIN_VOTERS && peers.size() > voters.size() / 2
                ? hash(peers)
                : CompletableFuture.completedFuture(null);
    }

    /// Equal hashes do not show that the revisions are equal, so only the peers that have the same ones count.
    private CompletableFuture<Void> hashForAgreement(List<Member> peers) {
        var voters = voters();
        if (isVoter(voters) && voters.size() == 1) {
            verdict.endByAgreement(seenEpoch);
        } else if (peers.size() + (isVoter(voters) ? 1 : 0) > voters.size() / 2) {
            return hash(peers);
        }
        pause(FIRST_RETRY_NANOS);
        return CompletableFuture.completedFuture(null);
    }

    private CompletableFuture<Void> hash(List<Member> peers) {
        return CompletableFutures.<KvHash>runOn(
                        executor, () -> self.machine().hashKv(0, self.version().get()))
                .thenAccept(own -> {
                    if (own.ambiguous()) {
                        backOff();
                        return;
                    }
                    var voters = voters();
                    var stillVoting = peers.stream().filter(voters::contains).toList();
                    waitingRound =
                            new Round(seenEpoch, stillVoting, new HashTally(own, isVoter(voters), voters.size()));
                    pause(REVISION_AGE_NANOS);
                });
    }

    private CompletableFuture<Void> finish(Round round) {
        return inQueryOrder(round.peers())
                .thenCompose(peers -> query(peers, round.tally()))
                .thenAccept(sparedEtcd -> {
                    if (sparedEtcd) {
                        settle();
                    } else {
                        conclude(round);
                    }
                });
    }

    /// Orders the peers by what a scan costs their clients. Among equals, each member begins with the one after itself,
    /// which spreads the scans. A peer that does not report its program counts as etcd.
    private CompletableFuture<List<Peer>> inQueryOrder(List<Member> members) {
        long leader = self.leader().getAsLong();
        var order = Comparator.<Peer, Boolean>comparing(peer -> !peer.isCetera())
                .thenComparing(peer -> peer.member().id() == leader)
                .thenComparing(peer -> peer.member().id() - self.id(), Long::compareUnsigned);
        return CompletableFutures.all(members.stream()
                        .map(member -> client.versions(member)
                                .handle((versions, _) -> new Peer(member, versions != null && versions.runsCetera())))
                        .toList())
                .thenApply(peers -> peers.stream().sorted(order).toList());
    }

    /// Completes with whether the remaining peers were left out, because they run etcd and the store is large.
    private CompletableFuture<Boolean> query(List<Peer> peers, HashTally tally) {
        if (peers.isEmpty() || tally.result() != Result.UNDECIDED) {
            return CompletableFuture.completedFuture(false);
        }
        var peer = peers.getFirst();
        if (!peer.isCetera()
                && self.machine().backend().size() > policy.maxEtcdScanBytes()
                && !hasDiverged()
                && !tally.hasDifference()) {
            return CompletableFuture.completedFuture(true);
        }
        return client.hashKv(peer.member(), tally.requestedRevision(), TIMEOUT_NANOS)
                .thenAccept(response -> tally.add(peer.member().id(), response, peer.isCetera()))
                .exceptionally(_ -> null)
                .thenCompose(_ -> query(peers.subList(1, peers.size()), tally));
    }

    private void conclude(Round round) {
        var tally = round.tally();
        var result = tally.result();
        if (result == Result.AGREED) {
            if (hasDiverged()) {
                verdict.endByAgreement(round.epoch());
            }
            if (tally.hasDifference()) {
                LOG.warning("members differ in their hashes, and this member is in the majority: " + tally.describe());
            }
            settle();
        } else if (hasDiverged()) {
            backOff();
        } else if (result == Result.UNDECIDED) {
            if (tally.hasDifference()) {
                LOG.warning("members differ in their hashes, and none has a majority: " + tally.describe());
            }
            backOff();
        } else if (result == Result.OUTVOTED_WITH_ETCD && !policy.autopilot()) {
            LOG.warning("members differ in their hashes: " + tally.describe() + ". This member keeps serving, because"
                    + " the majority includes members of etcd, which can share a bug that loses keys; copy its data"
                    + " directory, and compare the keys before you replace a member");
            settle();
        } else if (wasOutvoted) {
            verdict.declare(
                    round.epoch(), "the hash of its keys differs from that of the majority: " + tally.describe());
            backOff();
        } else {
            wasOutvoted = true;
            pause(0);
        }
    }

    private void settle() {
        wasOutvoted = false;
        retryNanos = FIRST_RETRY_NANOS;
        pause(policy.intervalNanos());
    }

    private void backOff() {
        pause(Math.min(retryNanos, policy.intervalNanos()));
        retryNanos = Math.min(RETRY_FACTOR * retryNanos, policy.intervalNanos());
    }

    private void pause(long nanos) {
        nextStepNanos = time.nanos() + nanos;
    }

    private boolean hasDiverged() {
        return verdict.difference() != null;
    }

    private List<Member> voters() {
        return self.machine().members().current().voters();
    }

    private boolean isVoter(List<Member> voters) {
        return voters.stream().anyMatch(member -> member.id() == self.id());
    }
}
