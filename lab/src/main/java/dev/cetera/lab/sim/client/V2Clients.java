package dev.cetera.lab.sim.client;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.Trace;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.reference.V2Checker;
import dev.cetera.node.Callback;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.Message;
import dev.cetera.v2.V2Outcome;
import dev.cetera.v2.V2Store;
import dev.cetera.v2.V2Watcher;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Simulates v2 API clients at random members: sets with short TTLs, creates, compare-and-swaps, recursive deletes and
/// quorum reads. One more client watches all keys, and resumes at another member when its watch ends. [V2Checker]
/// checks the responses against the watched events. Confined to the simulation thread.
public final class V2Clients {
    private static final int PAUSE_MILLIS = 600;
    private static final int MAX_CONCURRENT = 3;
    private static final int MAX_TTL_MILLIS = 3_000;
    private static final int DIRECTORIES = 3;
    private static final int FILES = 4;

    private final EventQueue eventQueue;
    private final Trace trace;
    private final Random random;
    private final List<Host> hosts;
    private final V2Checker checker = new V2Checker();
    private @Nullable Watch watch;
    private int valueCount;

    private record Watch(Host host, int incarnation, V2Watcher watcher) {}

    /// Creates the clients.
    ///
    /// @param hosts a live view of all hosts
    public V2Clients(EventQueue eventQueue, Trace trace, Random random, List<Host> hosts) {
        this.eventQueue = eventQueue;
        this.trace = trace;
        this.random = random;
        this.hosts = hosts;
    }

    /// Sends requests at random intervals.
    ///
    /// @param endNanos the simulation time at which to stop
    public void sendUntil(long endNanos) {
        eventQueue.schedule((1 + random.nextInt(PAUSE_MILLIS)) * EventQueue.MILLISECOND, () -> {
            if (eventQueue.now() >= endNanos) {
                return;
            }
            var serving = hosts.stream().filter(V2Clients::isServing).toList();
            if (!serving.isEmpty()) {
                pollWatch(serving.get(random.nextInt(serving.size())));
                for (int i = random.nextInt(MAX_CONCURRENT); i >= 0; i--) {
                    var host = serving.get(random.nextInt(serving.size()));
                    host.schedule(host.incarnation(), 0, () -> sendRequest(host));
                }
            }
            sendUntil(endNanos);
        });
    }

    private static boolean isServing(Host host) {
        return host.isUp() && host.isPublished();
    }

    /// Checks the remaining responses against the most advanced member, after the cluster has recovered.
    public void finish() {
        closeWatch();
        hosts.stream()
                .filter(V2Clients::isServing)
                .max(Comparator.comparingLong(host -> host.state().appliedIndex()))
                .ifPresent(host -> {
                    checker.finish(openWatch(host).watcher.startIndex());
                    closeWatch();
                });
    }

    /// Drains the watch, and reopens it on `next` if it has ended.
    private void pollWatch(Host next) {
        var current = watch;
        if (current != null) {
            drain(current);
        }
        if (current == null || current.host.incarnation() != current.incarnation || current.watcher.isFinished()) {
            closeWatch();
            var _ = openWatch(next);
        }
    }

    private Watch openWatch(Host host) {
        try {
            var watcher =
                    host.node().v2().store().watch(V2Store.KEYS_PREFIX, true, true, checker.lastWatchedIndex() + 1);
            var opened = new Watch(host, host.incarnation(), watcher);
            watch = opened;
            drain(opened);
            return opened;
        } catch (V2Watcher.HistoryClearedException e) {
            throw new AssertionError("v2: " + host + " has lost the history of a short run", e);
        }
    }

    private void drain(Watch source) {
        for (var event = source.watcher.poll(); event != null; event = source.watcher.poll()) {
            checker.lastWatchedIndex(event);
        }
    }

    private void closeWatch() {
        if (watch != null) {
            watch.watcher.close();
            watch = null;
        }
    }

    private void sendRequest(Host host) {
        long acknowledged = checker.acknowledgedIndex();
        if (random.nextInt(5) == 0) {
            host.node().linearize(ignoringErrors(_ -> {
                var outcome = host.node().v2().store().read(V2Store.KEYS_PREFIX, V2Store.Depth.TREE, 0);
                checker.checkRead((V2Outcome.Listed) outcome, acknowledged);
            }));
            return;
        }
        var request = randomWrite(host).build();
        trace.add(host.name, "is asked by v2 to", request.getMethod(), request.getPath(), request.getVal());
        host.node()
                .v2()
                .propose(request, ignoringErrors(outcome -> checker.checkWrite(request, outcome, acknowledged)));
    }

    private Request.Builder randomWrite(Host host) {
        var directory = V2Store.KEYS_PREFIX + "/" + (char) ('a' + random.nextInt(DIRECTORIES));
        var file = directory + "/" + random.nextInt(FILES);
        var put = V2Store.request(0, "PUT").setPath(file).setVal("v" + ++valueCount);
        if (random.nextInt(4) != 0) {
            put.setExpiration(host.clock.unixNanos() + random.nextInt(MAX_TTL_MILLIS) * EventQueue.MILLISECOND);
        }
        return switch (random.nextInt(6)) {
            case 0 -> V2Store.request(0, "DELETE").setPath(directory).setRecursive(true);
            case 1 -> put.setPrevExist(false);
            case 2 -> put.setPrevValue(checker.valueOr(file, "none"));
            default -> put;
        };
    }

    /// Returns a callback that ignores failures, since a failed request may or may not have been applied.
    private static <T> Callback<T> ignoringErrors(Consumer<T> action) {
        return new Callback<>() {
            @Override
            public void onSuccess(T value) {
                action.accept(value);
            }

            @Override
            public void onError(Refusal error) {}
        };
    }

    /// Delivers a request to the leader as if another member had forwarded it.
    public static void forwardTo(Host leader, Request request) {
        var payload = new Message.Payload(EntryType.NORMAL, request.toByteArray());
        var _ = leader.engine()
                .receiver()
                .receive(new Message.Propose(leader.memberId(), leader.memberId(), List.of(payload)));
    }
}
