package dev.cetera.lab.sim;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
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
/// the acknowledged revision. Overwrites of larger values fill a small quota with history. Confined to the simulation
/// thread.
final class AutopilotClients {
    private static final ByteString OVERWRITTEN = ByteString.copyFromUtf8("o");
    private static final ByteString LARGE = ByteString.copyFrom(new byte[3_000]);

    private record Write(ByteString key, long revision) {}

    private final EventQueue eventQueue;
    private final List<Host> hosts;
    private final Random random;

    private final List<Write> acknowledged = new ArrayList<>();

    /// When each host's latest successful write began.
    private final Map<Host, Long> writtenAt = new HashMap<>();

    private int sequence;

    AutopilotClients(EventQueue eventQueue, List<Host> hosts, Random random) {
        this.eventQueue = eventQueue;
        this.hosts = hosts;
        this.random = random;
    }

    int acknowledged() {
        return acknowledged.size();
    }

    /// Returns whether a write has succeeded on every host since `moment`.
    boolean servedSince(long moment) {
        return hosts.stream().allMatch(host -> writtenAt.getOrDefault(host, -1L) >= moment);
    }

    void begin() {
        eventQueue.in(random.nextInt(150) * EventQueue.MILLISECOND, () -> {
            var host = hosts.get(random.nextInt(hosts.size()));
            if (host.isUp() && host.isPublished()) {
                int kind = random.nextInt(5);
                host.soon(host.life(), 0, () -> send(host, kind));
            }
            begin();
        });
    }

    private void send(Host host, int kind) {
        switch (kind) {
            case 0 -> readAny(host);
            case 1, 2 -> write(host);
            default ->
                host.desk()
                        .put(
                                PutRequest.newBuilder()
                                        .setKey(OVERWRITTEN)
                                        .setValue(LARGE)
                                        .build(),
                                Callback.ignoring());
        }
    }

    private void write(Host host) {
        var key = ByteString.copyFromUtf8("k" + sequence++);
        long began = eventQueue.now();
        host.desk().put(PutRequest.newBuilder().setKey(key).build(), onSuccess(response -> {
            acknowledged.add(new Write(key, response.getHeader().getRevision()));
            writtenAt.merge(host, began, Math::max);
        }));
    }

    /// Reads the latest acknowledged key or any earlier one.
    private void readAny(Host host) {
        if (!acknowledged.isEmpty()) {
            read(
                    host,
                    random.nextBoolean()
                            ? acknowledged.getLast()
                            : acknowledged.get(random.nextInt(acknowledged.size())));
        }
    }

    /// Reads every acknowledged key on every host.
    ///
    /// @return a test of whether all these reads have succeeded
    BooleanSupplier readAll() {
        var pending = new ArrayList<CompletableFuture<Void>>();
        for (var host : hosts) {
            for (var write : acknowledged) {
                var verified = new CompletableFuture<Void>();
                pending.add(verified);
                host.soon(
                        host.life(), random.nextInt(1_000) * EventQueue.MILLISECOND, () -> read(host, write, verified));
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
        host.desk()
                .range(
                        request,
                        onSuccess(response -> eventQueue.in(0, () -> {
                            ReferenceLog.check(
                                    response.kvs().size() == 1
                                            && response.kvs().getFirst().modRevision() == write.revision,
                                    () -> host + " has lost the acknowledged write of " + write.key.toStringUtf8());
                            verified.complete(null);
                        })));
    }

    private static <T> Callback<T> onSuccess(Consumer<T> action) {
        return new Callback<>() {
            @Override
            public void done(T value) {
                action.accept(value);
            }

            @Override
            public void refused(Refusal why) {
                // The outcome of a refused write is unknown.
            }
        };
    }
}
