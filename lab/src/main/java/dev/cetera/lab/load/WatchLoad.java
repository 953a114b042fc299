package dev.cetera.lab.load;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.testkit.Await;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/// A load of puts to watched keys. An event's latency is measured from the start of its put.
///
/// A writer sends its next put once the previous one has been acknowledged and delivered to every watcher of its key,
/// so event delivery paces the load. Each value starts with a stamp that identifies the writer and the time:
///
///     run 8 | writer 4 | sequence 4 | nanoTime 8
///
/// Thread-safe: streams and writers run on the transport's threads, and synchronize through each writer's `outstanding`
/// count.
final class WatchLoad implements Load {
    private static final int STAMP_BYTES = 24;
    private static final Duration CREATE_TIMEOUT = Duration.ofSeconds(60);

    /// A random ID that distinguishes this run's events from those of earlier runs.
    private final long runId = ThreadLocalRandom.current().nextLong();

    private final Connections connections;
    private final Meter meter;
    private final int keys;
    private final int keySize;
    private final int watchersPerKey;
    private final Template put;
    private final int stampOffset;
    private final Writer[] writers;
    private final List<ClientCall<byte[], byte[]>> streams = new ArrayList<>();
    private final AtomicInteger createdWatchers = new AtomicInteger();
    private final AtomicInteger activeWriters = new AtomicInteger();

    WatchLoad(Settings settings, Connections connections, Meter meter, int keys, int watchersPerKey, int writerCount) {
        this.connections = connections;
        this.meter = meter;
        this.keys = keys;
        this.keySize = settings.keySize();
        this.watchersPerKey = watchersPerKey;
        byte[] placeholder = new byte[STAMP_BYTES];
        Arrays.fill(placeholder, (byte) 0xfc);
        ByteString value = Puts.value(settings);
        var request = Puts.request(settings).toBuilder()
                .setValue(ByteString.copyFrom(placeholder).concat(value.substring(Math.min(value.size(), STAMP_BYTES))))
                .build()
                .toByteArray();
        this.put = Template.of(request, settings.keySize());
        this.stampOffset = indexOf(request, placeholder);
        var seeds = new SplittableRandom(settings.seed());
        this.writers = new Writer[writerCount];
        for (int i = 0; i < writerCount; i++) {
            writers[i] = new Writer(i, seeds.split());
        }
        watchAll();
    }

    private void watchAll() {
        int watchers = keys * watchersPerKey;
        for (int i = 0; i < connections.count(); i++) {
            var stream = connections.channel(i).newCall(RawMethods.WATCH, CallOptions.DEFAULT);
            streams.add(stream);
            stream.start(new Watcher(), new Metadata());
            stream.request(Integer.MAX_VALUE);
        }
        for (int i = 0; i < watchers; i++) {
            var create = WatchCreateRequest.newBuilder().setKey(ByteString.copyFrom(Template.key(i % keys, keySize)));
            streams.get(i % streams.size())
                    .sendMessage(WatchRequest.newBuilder()
                            .setCreateRequest(create)
                            .build()
                            .toByteArray());
        }
        Await.await(watchers + " watchers are created", CREATE_TIMEOUT, () -> createdWatchers.get() == watchers);
    }

    @Override
    public void start() {
        activeWriters.set(writers.length);
        for (Writer writer : writers) {
            writer.next();
        }
    }

    @Override
    public boolean isIdle() {
        return activeWriters.get() == 0;
    }

    @Override
    public void close() {
        streams.forEach(stream -> stream.cancel("the run is over", null));
    }

    private static int indexOf(byte[] bytes, byte[] part) {
        for (int offset = 0; offset + part.length <= bytes.length; offset++) {
            if (Arrays.equals(bytes, offset, offset + part.length, part, 0, part.length)) {
                return offset;
            }
        }
        throw new IllegalStateException("the placeholder is not in the request");
    }

    /// A client with one put in flight at a time.
    private final class Writer extends ClientCall.Listener<Integer> {
        private final int number;
        private final SplittableRandom random;
        /// The sequence number of the current put. Written only between puts.
        private final AtomicInteger sequence = new AtomicInteger();

        /// The current put's undelivered events, plus one for its response.
        private final AtomicInteger outstanding = new AtomicInteger();

        Writer(int number, SplittableRandom random) {
            this.number = number;
            this.random = random;
        }

        void next() {
            if (!meter.admit()) {
                activeWriters.decrementAndGet();
                return;
            }
            outstanding.set(watchersPerKey + 1);
            int current = sequence.incrementAndGet();
            byte[] request = put.forKey(random.nextInt(keys));
            ByteBuffer.wrap(request, stampOffset, STAMP_BYTES)
                    .putLong(runId)
                    .putInt(number)
                    .putInt(current)
                    .putLong(System.nanoTime());
            var call = connections.channel(number).newCall(RawMethods.PUT, CallOptions.DEFAULT);
            call.start(new ResponseListener(), new Metadata());
            call.request(2);
            call.sendMessage(request);
            call.halfClose();
        }

        void onEvent(int eventSequence, long startNanos) {
            if (eventSequence == sequence.get()) {
                meter.recordLatency(System.nanoTime() - startNanos);
                completeOne();
            }
        }

        private void completeOne() {
            if (outstanding.decrementAndGet() == 0) {
                next();
            }
        }

        private final class ResponseListener extends ClientCall.Listener<Integer> {
            @Override
            public void onClose(Status status, Metadata trailers) {
                if (status.isOk()) {
                    completeOne();
                } else {
                    meter.recordFailure(status);
                    meter.retryAfterError(Writer.this::next);
                }
            }
        }
    }

    /// The listener for one watch stream and all its watches.
    private final class Watcher extends ClientCall.Listener<byte[]> {
        @Override
        public void onMessage(byte[] response) {
            try {
                read(response);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (status.getCode() != Status.Code.CANCELLED) {
                meter.recordFailure(status);
            }
        }

        private void read(byte[] response) throws IOException {
            var in = CodedInputStream.newInstance(response);
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                switch (tag >>> 3) {
                    case WatchResponse.CREATED_FIELD_NUMBER -> {
                        if (in.readBool()) {
                            createdWatchers.incrementAndGet();
                        }
                    }
                    case WatchResponse.CANCELED_FIELD_NUMBER -> {
                        if (in.readBool()) {
                            meter.recordFailure("a watcher was cancelled by the server");
                        }
                    }
                    case WatchResponse.EVENTS_FIELD_NUMBER -> {
                        int oldLimit = in.pushLimit(in.readRawVarint32());
                        readEvent(in, response);
                        in.popLimit(oldLimit);
                    }
                    default -> in.skipField(tag);
                }
            }
        }

        private void readEvent(CodedInputStream in, byte[] response) throws IOException {
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                if (tag >>> 3 == Event.KV_FIELD_NUMBER) {
                    int oldLimit = in.pushLimit(in.readRawVarint32());
                    readKeyValue(in, response);
                    in.popLimit(oldLimit);
                } else {
                    in.skipField(tag);
                }
            }
        }

        private void readKeyValue(CodedInputStream in, byte[] response) throws IOException {
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                if (tag >>> 3 == KeyValue.VALUE_FIELD_NUMBER) {
                    int size = in.readRawVarint32();
                    int offset = in.getTotalBytesRead();
                    in.skipRawBytes(size);
                    if (size >= STAMP_BYTES) {
                        onEvent(ByteBuffer.wrap(response, offset, STAMP_BYTES));
                    }
                } else {
                    in.skipField(tag);
                }
            }
        }

        private void onEvent(ByteBuffer stamp) {
            if (stamp.getLong() == runId) {
                writers[stamp.getInt()].onEvent(stamp.getInt(), stamp.getLong());
            }
        }
    }
}
