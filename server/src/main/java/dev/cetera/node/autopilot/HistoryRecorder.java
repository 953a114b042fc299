package dev.cetera.node.autopilot;

import dev.cetera.api.ceterapb.KnownMember;
import dev.cetera.cluster.Member;
import dev.cetera.disk.Disk;
import dev.cetera.disk.IoErrors;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.CompletableFutures;
import dev.cetera.node.bootstrap.AutopilotFile;
import dev.cetera.node.bootstrap.ClusterHistory;
import dev.cetera.node.engine.MemberState;
import dev.cetera.node.spi.RaftTransport;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// Adds each member that this one sees to its [ClusterHistory], and stores that.
///
/// [#tick] is confined to one thread, and at most one write is in flight. The other methods are thread-safe.
final class HistoryRecorder {
    private static final long RETRY_NANOS = 10_000_000_000L;
    private static final Log LOG = Log.of("autopilot");

    private final MemberState state;
    private final Disk disk;
    private final RaftTransport transport;
    private final TimeSource time;
    private final BlockingExecutor files;

    /// The first claim to each member ID, until it is stored. A claim is reported only then.
    private final Map<Long, KnownMember> pendingClaims = new ConcurrentHashMap<>();

    private volatile ClusterHistory history;
    private volatile ClusterHistory stored = ClusterHistory.NONE;
    private volatile boolean writing;
    private volatile long nextWriteNanos;
    private List<Member> recorded = List.of();

    HistoryRecorder(MemberState state, Disk disk, RaftTransport transport, TimeSource time, BlockingExecutor files) {
        this.state = state;
        this.disk = disk;
        this.transport = transport;
        this.time = time;
        this.files = files;
        this.nextWriteNanos = time.nanos();
        var dir = state.config().memberDir();
        var known = new ClusterHistory(state.clusterId(), List.of(), List.of());
        try {
            stored = ClusterHistory.read(disk, dir);
            known = stored.clusterId() != state.clusterId()
                    ? known.with(AutopilotFile.read(disk, dir).members().stream()
                            .filter(Member::started)
                            .toList())
                    : stored;
        } catch (IOException failed) {
            LOG.warning("cannot read the former members (" + IoErrors.of(failed) + ")");
        }
        this.history = known.with(ClusterHistory.ofFlags(state.config()));
    }

    ClusterHistory history() {
        return history;
    }

    /// Reserves a member from `member add` for the process that waits at its URL, unless another one was first.
    void claim(Member member, long claimant) {
        pendingClaims.putIfAbsent(
                member.id(),
                KnownMember.newBuilder()
                        .setID(member.id())
                        .setPeerURL(member.peerUrls().getFirst())
                        .setClaimant(claimant)
                        .build());
    }

    void tick(long now) {
        // A member without a name is recorded once it has connected, so that no other process takes its ID.
        var members = state.membership().members().stream()
                .filter(member ->
                        member.started() || transport.activeSince(member.id()).isPresent())
                .toList();
        if (!members.equals(recorded)) {
            recorded = members;
            var merged = history.with(members);
            history = merged.without(known -> known.getName().isEmpty()
                            && (state.membership().isRemoved(known.getID())
                                    || members.stream()
                                            .anyMatch(member -> member.id() == known.getID() && member.started())))
                    // The dropped entries may have replaced those of --join.
                    .with(ClusterHistory.ofFlags(state.config()));
        }
        if (!writing && now - nextWriteNanos >= 0) {
            var next = mergeClaims();
            if (!next.equals(stored)) {
                write(next);
            }
        }
    }

    /// Adds the stored claims to the history, and returns that with the others too.
    private ClusterHistory mergeClaims() {
        for (var claim : pendingClaims.values()) {
            if (stored.members().contains(claim)) {
                history = history.withClaim(claim);
            }
        }
        pendingClaims
                .keySet()
                .removeIf(id -> history.hasId(id) || state.membership().member(id) == null);
        var next = history;
        for (var claim : pendingClaims.values()) {
            next = next.withClaim(claim);
        }
        return next;
    }

    private void write(ClusterHistory next) {
        writing = true;
        var _ = CompletableFutures.<Boolean>of(callback -> files.later(callback, () -> {
                    try {
                        next.write(disk, state.config().memberDir());
                        stored = next;
                    } catch (IOException failed) {
                        LOG.warning("cannot store the former members (" + IoErrors.of(failed) + ")");
                        nextWriteNanos = time.nanos() + RETRY_NANOS;
                    }
                    callback.done(true);
                }))
                .whenComplete((_, _) -> writing = false);
    }
}
