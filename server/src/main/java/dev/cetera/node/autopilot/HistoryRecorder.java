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
    private final BlockingExecutor fileExecutor;

    /// The first claim to each member ID, until it is stored. A claim is reported only then.
    private final Map<Long, KnownMember> pendingClaims = new ConcurrentHashMap<>();

    private volatile ClusterHistory history;
    private volatile ClusterHistory storedHistory = ClusterHistory.NONE;
    private volatile boolean writing;
    private volatile long nextWriteNanos;
    private List<Member> recordedMembers = List.of();

    HistoryRecorder(
            MemberState state, Disk disk, RaftTransport transport, TimeSource time, BlockingExecutor fileExecutor) {
        this.state = state;
        this.disk = disk;
        this.transport = transport;
        this.time = time;
        this.fileExecutor = fileExecutor;
        this.nextWriteNanos = time.nanos();
        var dir = state.config().memberDir();
        var initialHistory = new ClusterHistory(state.clusterId(), List.of(), List.of());
        try {
            storedHistory = ClusterHistory.read(disk, dir);
            initialHistory = storedHistory.clusterId() != state.clusterId()
                    ? initialHistory.withMembers(AutopilotFile.read(disk, dir).members().stream()
                            .filter(Member::isStarted)
                            .toList())
                    : storedHistory;
        } catch (IOException e) {
            LOG.warning("cannot read the former members (" + IoErrors.describe(e) + ")");
        }
        this.history = initialHistory.withMembers(ClusterHistory.ofFlags(state.config()));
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
                        member.isStarted() || transport.activeSince(member.id()).isPresent())
                .toList();
        if (!members.equals(recordedMembers)) {
            recordedMembers = members;
            var merged = history.withMembers(members);
            history = merged.withoutMembers(knownMember -> knownMember.getName().isEmpty()
                            && (state.membership().isRemoved(knownMember.getID())
                                    || members.stream()
                                            .anyMatch(member ->
                                                    member.id() == knownMember.getID() && member.isStarted())))
                    // The dropped entries may have replaced those of --join.
                    .withMembers(ClusterHistory.ofFlags(state.config()));
        }
        if (!writing && now - nextWriteNanos >= 0) {
            var next = mergeClaims();
            if (!next.equals(storedHistory)) {
                write(next);
            }
        }
    }

    /// Adds the stored claims to the history, and returns that with the others too.
    private ClusterHistory mergeClaims() {
        for (var claim : pendingClaims.values()) {
            if (storedHistory.members().contains(claim)) {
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
        var _ = CompletableFutures.<Boolean>of(callback -> fileExecutor.submit(callback, () -> {
                    try {
                        next.write(disk, state.config().memberDir());
                        storedHistory = next;
                    } catch (IOException e) {
                        LOG.warning("cannot store the former members (" + IoErrors.describe(e) + ")");
                        nextWriteNanos = time.nanos() + RETRY_NANOS;
                    }
                    callback.onSuccess(true);
                }))
                .whenComplete((_, _) -> writing = false);
    }
}
