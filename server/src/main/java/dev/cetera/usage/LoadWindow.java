package dev.cetera.usage;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cetera.api.ceterapb.ClientLoad;
import dev.cetera.api.ceterapb.PrefixLoad;
import dev.cetera.api.ceterapb.TopResponse;
import dev.cetera.rpc.call.Client;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The load of the last 50 to 60 seconds, by prefix and by client, in fixed memory. Guarded by its own lock.
///
/// A request costs one lookup in a small table of exact sums. The table is emptied into the sketches of the current
/// slot when it is full and when the slot ends. There is no timer: each call brings the time.
final class LoadWindow {
    /// The number of entries that a report has for each measure.
    static final int REPORTED_ENTRIES = 100;

    private static final long SLOT_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final int SLOTS = 6;
    private static final int SKETCH_SIZE = 256;
    private static final int MAX_PENDING = 512;
    private static final int MAX_NAME_CHARS = 128;

    private record Name(Client.Kind kind, String text) {
        static Name of(Client client) {
            var name = client.name();
            return new Name(client.kind(), name.length() > MAX_NAME_CHARS ? name.substring(0, MAX_NAME_CHARS) : name);
        }
    }

    /// @param prefix null for a request without a key
    private record Source(Name client, @Nullable ByteString prefix) {}

    private record Slot(long startNanos, HeavyHitters<ByteString> prefixes, HeavyHitters<Name> clients) {}

    private final long createdNanos;

    @GuardedBy("this")
    private final Map<Source, Totals> pending = new HashMap<>();

    /// The slots that had load, oldest first.
    @GuardedBy("this")
    private final ArrayDeque<Slot> slots = new ArrayDeque<>();

    @GuardedBy("this")
    private long slotStartNanos;

    LoadWindow(long nowNanos) {
        this.createdNanos = nowNanos;
        this.slotStartNanos = nowNanos;
    }

    synchronized void addRequest(
            long nowNanos, Client client, @Nullable ByteString prefix, long nanos, long readBytes, long writtenBytes) {
        var totals = totals(nowNanos, client, prefix);
        totals.requests++;
        totals.nanos += nanos;
        totals.readBytes += readBytes;
        totals.writtenBytes += writtenBytes;
    }

    /// Adds the bytes of a further operation of a transaction.
    synchronized void addOperation(long nowNanos, Client client, ByteString prefix, long readBytes, long writtenBytes) {
        var totals = totals(nowNanos, client, prefix);
        totals.readBytes += readBytes;
        totals.writtenBytes += writtenBytes;
    }

    synchronized void addEvents(long nowNanos, Client client, ByteString prefix, long events, long bytes) {
        var totals = totals(nowNanos, client, prefix);
        totals.watchEvents += events;
        totals.readBytes += bytes;
    }

    @GuardedBy("this")
    private Totals totals(long nowNanos, Client client, @Nullable ByteString prefix) {
        advance(nowNanos);
        var name = Name.of(client);
        var totals = pending.get(new Source(name, prefix));
        if (totals == null) {
            if (pending.size() == MAX_PENDING) {
                flush();
            }
            totals = new Totals();
            pending.put(new Source(name, prefix == null ? null : Prefixes.copy(prefix)), totals);
        }
        return totals;
    }

    @GuardedBy("this")
    private void advance(long nowNanos) {
        long elapsed = nowNanos - slotStartNanos;
        if (elapsed >= SLOT_NANOS) {
            flush();
            slotStartNanos += elapsed - elapsed % SLOT_NANOS;
            long slotStart = slotStartNanos;
            slots.removeIf(slot -> slotStart - slot.startNanos >= SLOTS * SLOT_NANOS);
        }
    }

    @GuardedBy("this")
    private void flush() {
        if (pending.isEmpty()) {
            return;
        }
        if (slots.isEmpty() || slots.getLast().startNanos != slotStartNanos) {
            slots.add(new Slot(
                    slotStartNanos,
                    new HeavyHitters<>(Totals.MEASURE_COUNT, SKETCH_SIZE),
                    new HeavyHitters<>(Totals.MEASURE_COUNT, SKETCH_SIZE)));
        }
        var slot = slots.getLast();
        pending.forEach((source, totals) -> {
            var values = totals.toArray();
            slot.clients.add(source.client, values);
            if (source.prefix != null) {
                slot.prefixes.add(source.prefix, values);
            }
        });
        pending.clear();
    }

    synchronized TopResponse.Builder report(long nowNanos) {
        advance(nowNanos);
        flush();
        long coveredNanos = Math.min(nowNanos - createdNanos, nowNanos - slotStartNanos + (SLOTS - 1) * SLOT_NANOS);
        var report = TopResponse.newBuilder().setWindowMillis(Math.max(1, TimeUnit.NANOSECONDS.toMillis(coveredNanos)));
        HeavyHitters.top(slots.stream().map(Slot::prefixes).toList(), REPORTED_ENTRIES)
                .forEach((prefix, values) -> report.addPrefixes(
                        PrefixLoad.newBuilder().setPrefix(prefix).setLoad(Totals.toLoad(values))));
        HeavyHitters.top(slots.stream().map(Slot::clients).toList(), REPORTED_ENTRIES)
                .forEach((name, values) -> report.addClients(ClientLoad.newBuilder()
                        .setKind(ClientLoad.Kind.valueOf(name.kind.name()))
                        .setName(name.text)
                        .setLoad(Totals.toLoad(values))));
        return report;
    }
}
