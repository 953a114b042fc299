package dev.cetera.watch;

import dev.cetera.mvcc.Changes;
import dev.cetera.mvcc.Event;
import dev.cetera.schema.KeyValue;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;

/// Measures encoding, buffering and writing put events with 8-byte keys and 256-byte values. An operation is one event.
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class EventBench {
    static final int BATCH = 50;

    private final KeyValue previousKv = KeyValue.put(new byte[8], 5_000_000, 6_000_000, 2, new byte[256], 0);
    private final KeyValue currentKv = KeyValue.put(new byte[8], 5_000_000, 7_000_000, 3, new byte[256], 0);
    private final List<Event> putEvents = List.of(new Event(Event.Type.PUT, currentKv));
    private final EventRing ring = new EventRing(0);
    private final HistorySource historySource = new MemoryStore();
    private final Sink sink = new Sink();
    private final Events page;
    private long revision;

    public EventBench() {
        var events = new ArrayList<EncodedEvent>();
        for (int i = 0; i < BATCH; i++) {
            events.add(EncodedEvent.of(Event.Type.PUT, currentKv, null));
        }
        page = new Events(events);
    }

    /// The applier's cost for each revision.
    @Benchmark
    public long append() {
        ring.append(new Changes(++revision, putEvents));
        return ring.newestRevision();
    }

    /// Also includes the encoding for the first watcher, which later watchers reuse.
    @Benchmark
    public long appendAndEncode() throws IOException {
        ring.append(new Changes(++revision, putEvents));
        var batch = ring.get(revision);
        return batch == null
                ? 0
                : batch.changes()
                        .getFirst()
                        .encoded(EventFilter.ALL, historySource)
                        .size();
    }

    @Benchmark
    public EncodedEvent encode() {
        return EncodedEvent.of(Event.Type.PUT, currentKv, null);
    }

    @Benchmark
    public EncodedEvent encodeWithPrevious() {
        return EncodedEvent.of(Event.Type.PUT, currentKv, previousKv);
    }

    /// The cost for each watcher, excluding its transport.
    @Benchmark
    @OperationsPerInvocation(BATCH)
    public long write() throws IOException {
        page.writeTo(sink);
        return sink.bytes;
    }

    /// Copies the bytes, as writing a frame would.
    private static final class Sink extends OutputStream {
        private final byte[] frame = new byte[64 << 10];
        private int position;
        private long bytes;

        @Override
        public void write(int b) {
            write(new byte[] {(byte) b}, 0, 1);
        }

        @Override
        public void write(byte[] from, int offset, int length) {
            if (position + length > frame.length) {
                position = 0;
            }
            System.arraycopy(from, offset, frame, position, length);
            position += length;
            bytes += length;
        }
    }
}
