package dev.cetera.lab.sim.autopilot;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.ceterapb.ClusterStatusRequest;
import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.api.ceterapb.MemberStatus;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.node.Callback;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// Writes to random members, and checks that no acknowledged write is lost: a linearizable read must find its key at
/// the acknowledged revision. Overwrites of larger values fill a small quota with history. Also checks the cluster
/// status. Confined to the simulation thread.
final class AutopilotClients {
    private static final ByteString OVERWRITTEN_KEY = ByteString.copyFromUtf8("o");
    private static final ByteString LARGE_VALUE = ByteString.copyFrom(new byte[3_000]);

    private record Write(ByteString key, long revision) {}

    private final AutopilotWorld world;
    private final AutopilotDeployment deployment;
    private final EventQueue eventQueue;
    private final Random random;

    private final List<Write> acknowledged = new ArrayList<>();

    /// When each host's latest successful write began.
    private final Map<Host, Long> lastWriteNanos = new HashMap<>();

    private int sequence;

    AutopilotClients(AutopilotWorld world, AutopilotDeployment deployment) {
        this.world = world;
        this.deployment = deployment;
        this.eventQueue = world.eventQueue;
        this.random = world.childRandom();
    }

    int acknowledgedCount() {
        return acknowledged.size();
    }

    /// Forgets the writes that a recovery or a restore may lose. No member may be running.
    void forgetAfter(long revision) {
        acknowledged.removeIf(write -> write.revision > revision);
    }

    /// Returns whether a write has succeeded on every process since `nanos`.
    boolean hasServedSince(long nanos) {
        return deployment.processes().stream()
                .allMatch(process -> lastWriteNanos.getOrDefault(process.host, -1L) >= nanos);
    }

    void start() {
        eventQueue.schedule(random.nextInt(world.hasQuota() ? 150 : 400) * EventQueue.MILLISECOND, () -> {
            var process = world.pickRandom(deployment.processes());
            var host = process.host;
            if (process.isServing()) {
                int kind = random.nextInt(world.hasQuota() ? 10 : 6);
                host.schedule(host.incarnation(), 0, () -> send(host, kind));
            }
            start();
        });
    }

    private void send(Host host, int kind) {
        switch (kind) {
            case 0 -> checkStatus(host);
            case 1, 2 -> readRandomKey(host);
            case 3, 4, 5 -> write(host);
            default ->
                host.node()
                        .put(
                                PutRequest.newBuilder()
                                        .setKey(OVERWRITTEN_KEY)
                                        .setValue(LARGE_VALUE)
                                        .build(),
                                Callback.noop());
        }
    }

    private void checkStatus(Host host) {
        long startNanos = eventQueue.now();
        host.node().clusterStatus(ClusterStatusRequest.getDefaultInstance(), ignoringErrors(status -> {
            eventQueue.schedule(0, () -> checkStatus(host, status, startNanos));
        }));
    }

    private void checkStatus(Host host, ClusterStatusResponse status, long startNanos) {
        ReferenceLog.check(
                status.getHasQuorum() || status.getActivitiesCount() > 0,
                () -> host + " has no quorum, and does not report what it waits for");
        for (var member : status.getMembersList()) {
            ReferenceLog.check(
                    member.getHealth() != MemberStatus.Health.HEALTHY
                            || world.processes.stream()
                                    .filter(process -> process.host.memberId() == member.getID())
                                    .allMatch(process -> process.hasServedSince(startNanos)),
                    () -> host + " reports " + member.getName() + " as healthy, which does not serve");
        }
    }

    private void write(Host host) {
        var key = ByteString.copyFromUtf8("k" + sequence++);
        long startNanos = eventQueue.now();
        host.node().put(PutRequest.newBuilder().setKey(key).build(), ignoringErrors(response -> {
            acknowledged.add(new Write(key, response.getHeader().getRevision()));
            lastWriteNanos.merge(host, startNanos, Math::max);
        }));
    }

    /// Reads the latest acknowledged key or any earlier one.
    private void readRandomKey(Host host) {
        if (!acknowledged.isEmpty()) {
            read(
                    host,
                    random.nextBoolean()
                            ? acknowledged.getLast()
                            : acknowledged.get(random.nextInt(acknowledged.size())));
        }
    }

    /// Reads every acknowledged key on every process.
    ///
    /// @return a test of whether all these reads have succeeded
    BooleanSupplier readAll() {
        var pending = new ArrayList<CompletableFuture<Void>>();
        for (var process : deployment.processes()) {
            var host = process.host;
            for (var write : acknowledged) {
                var verified = new CompletableFuture<Void>();
                pending.add(verified);
                host.schedule(host.incarnation(), 0, () -> read(host, write, verified));
            }
        }
        return () -> pending.stream().allMatch(CompletableFuture::isDone);
    }

    private void read(Host host, Write write) {
        read(host, write, new CompletableFuture<>());
    }

    private void read(Host host, Write write, CompletableFuture<Void> verified) {
        var request = RangeRequest.newBuilder().setKey(write.key).build();
        // Checked in an event of its own, because the member would take the error for its own failure.
        host.node()
                .range(
                        request,
                        ignoringErrors(response -> eventQueue.schedule(0, () -> {
                            ReferenceLog.check(
                                    (response.kvs().size() == 1
                                                    && response.kvs().getFirst().modRevision() == write.revision)
                                            || deployment.invariants.isUndecidable(),
                                    () -> host + " has lost the acknowledged write of " + write.key.toStringUtf8());
                            verified.complete(null);
                        })));
    }

    private static <T> Callback<T> ignoringErrors(Consumer<T> action) {
        return new Callback<>() {
            @Override
            public void onSuccess(T value) {
                action.accept(value);
            }

            @Override
            public void onError(Refusal error) {
                // The outcome of a refused write is unknown.
            }
        };
    }
}
