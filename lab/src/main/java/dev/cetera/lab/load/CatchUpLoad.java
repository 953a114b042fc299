package dev.cetera.lab.load;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.testkit.Await;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

/// A load of watchers that start at a past revision. Each catches up to the current revision and then starts over. An
/// event's latency is measured from the start of its watcher, so the maximum is the duration of a full catch-up.
///
/// Thread-safe: each watcher is confined to its stream's serialized callbacks.
final class CatchUpLoad implements Load {
    private static final Duration WRITE_TIMEOUT = Duration.ofMinutes(5);
    private static final ByteString ALL_KEYS = ByteString.copyFrom(new byte[1]);

    private final Connections connections;
    private final Meter meter;
    private final int watchers;
    private final int historyEvents;
    private final byte[] createRequest;
    private final AtomicInteger activeWatchers = new AtomicInteger();

    /// Creates the load.
    ///
    /// @param watchers the number of concurrent watchers
    /// @param startRevision the start revision
    /// @param historyEvents the number of events from `startRevision` to the current revision
    CatchUpLoad(Connections connections, Meter meter, int watchers, long startRevision, int historyEvents) {
        this.connections = connections;
        this.meter = meter;
        this.watchers = watchers;
        this.historyEvents = historyEvents;
        this.createRequest = WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(ALL_KEYS)
                        .setRangeEnd(ALL_KEYS)
                        .setStartRevision(startRevision))
                .build()
                .toByteArray();
    }

    /// Writes the history, one put per revision, and returns its first revision.
    static long writeHistory(Settings settings, Connections connections) {
        var revisionProbe = RangeRequest.newBuilder().setKey(ALL_KEYS).build();
        long revisionBefore = KVGrpc.newBlockingStub(connections.channel(0))
                .range(revisionProbe)
                .getHeader()
                .getRevision();
        try (var scheduler = Meter.newScheduler()) {
            var writeMeter = new Meter(settings.historyRevisions(), scheduler);
            try (Load puts = Puts.load(settings, connections, writeMeter)) {
                puts.start();
                Await.await(settings.historyRevisions() + " puts are done", WRITE_TIMEOUT, puts::isIdle);
            }
            if (!writeMeter.errors().isEmpty()) {
                throw new IllegalStateException("the history could not be written: " + writeMeter.errors());
            }
            scheduler.shutdownNow();
        }
        return revisionBefore + 1;
    }

    @Override
    public void start() {
        activeWatchers.set(watchers);
        for (int i = 0; i < watchers; i++) {
            new Watcher(i).begin();
        }
    }

    @Override
    public boolean isIdle() {
        return activeWatchers.get() == 0;
    }

    @Override
    public void close() {
        // Each watcher cancels its own stream after the last event, or at the first response after the meter stops.
    }

    private final class Watcher extends ClientCall.Listener<byte[]> {
        private final int number;
        private final ClientCall<byte[], byte[]> stream;
        private final long startNanos = System.nanoTime();
        private int receivedEvents;
        private boolean finished;

        Watcher(int number) {
            this.number = number;
            this.stream = connections.channel(number).newCall(RawMethods.WATCH, CallOptions.DEFAULT);
        }

        void begin() {
            if (!meter.admit()) {
                activeWatchers.decrementAndGet();
                return;
            }
            stream.start(this, new Metadata());
            stream.request(1);
            stream.sendMessage(createRequest);
        }

        @Override
        public void onMessage(byte[] response) {
            if (finished) {
                return;
            }
            stream.request(1);
            int events = countEvents(response);
            long latency = System.nanoTime() - startNanos;
            for (int i = 0; i < events; i++) {
                meter.recordLatency(latency);
            }
            receivedEvents += events;
            if (receivedEvents >= historyEvents || meter.isStopped()) {
                finished = true;
                stream.cancel("caught up", null);
                new Watcher(number).begin();
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (!finished) {
                meter.recordFailure(status);
                meter.retryAfterError(() -> new Watcher(number).begin());
            }
        }

        private static int countEvents(byte[] response) {
            try {
                var in = CodedInputStream.newInstance(response);
                int count = 0;
                for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                    if (tag >>> 3 == WatchResponse.EVENTS_FIELD_NUMBER) {
                        count++;
                    }
                    in.skipField(tag);
                }
                return count;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
