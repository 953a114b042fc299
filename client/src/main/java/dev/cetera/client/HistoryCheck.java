package dev.cetera.client;

import dev.cetera.api.Refusal;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Detects that a new stream has reached another history than the earlier ones. It compares the cluster ID, the highest
/// revision and the newest put. A member may only lag, so a linearizable read decides the last two.
///
/// Confined to its owner's serial executor.
final class HistoryCheck {
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(5);
    private static final long RETRY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final CallInvoker calls;
    private final Executor serial;

    /// Without headers of etcd's gRPC proxy that lack a cluster ID, because their revisions are not the store's.
    private Header newest = Header.NONE;

    private @Nullable KeyValue newestPut;

    /// The checks that wait for a read, oldest first.
    private final ArrayDeque<Probe> probes = new ArrayDeque<>();

    /// @param expected null if the revision only has to exist
    private record Probe(Key key, long revision, @Nullable KeyValue expected, Consumer<String> onMismatch) {}

    HistoryCheck(CallInvoker calls, Executor serial) {
        this.calls = calls.within(READ_TIMEOUT);
        this.serial = serial;
    }

    void record(Header header) {
        if (header.clusterId() != 0 && header.revision() >= newest.revision()) {
            newest = header;
        }
    }

    /// @param event the last event of its revision for a watch without a filter, because a transaction can put a key
    ///     and then delete it
    void record(WatchEvent event) {
        if (event.isPut() && (newestPut == null || event.revision() > newestPut.modRevision())) {
            newestPut = event.kv();
        }
    }

    /// A proxy keeps its streams when the cluster changes, so every header can be the first of another one.
    boolean isOtherCluster(Header header) {
        return header.clusterId() != 0 && newest.clusterId() != 0 && header.clusterId() != newest.clusterId();
    }

    boolean isContinuedBy(Header header) {
        return !isOtherCluster(header) && header.revision() >= newest.revision();
    }

    void clear() {
        newest = Header.NONE;
        newestPut = null;
    }

    /// Compares the first header of a stream with what has been recorded.
    ///
    /// @param key a key that the client may read
    /// @param onChange called now or later if the history has changed, possibly twice
    void verify(Header header, Key key, Consumer<HistoryChangedException> onChange) {
        if (isOtherCluster(header)) {
            clear();
            onChange.accept(HistoryChangedException.ofOtherCluster(header));
            return;
        }
        Consumer<String> onMismatch = evidence -> {
            clear();
            record(header);
            onChange.accept(new HistoryChangedException(evidence, header));
        };
        if (header.revision() < newest.revision()) {
            add(new Probe(key, newest.revision(), null, onMismatch));
        }
        if (newestPut != null) {
            add(new Probe(newestPut.key(), newestPut.modRevision(), newestPut, onMismatch));
        }
    }

    /// Replaces an equal probe that still waits, so that reconnections during an outage do not add up.
    private void add(Probe probe) {
        var running = probes.poll();
        probes.removeIf(other -> other.revision == probe.revision && Objects.equals(other.expected, probe.expected));
        probes.add(probe);
        if (running == null) {
            readNext();
        } else {
            probes.addFirst(running);
        }
    }

    private void readNext() {
        var probe = probes.peek();
        if (probe != null) {
            var unused = new RemoteKV(calls)
                    .get(Op.get(KeyRange.of(probe.key), GetOption.DEFAULTS.withRevision(probe.revision)))
                    .whenCompleteAsync((response, failure) -> onRead(probe, response, failure), serial);
        }
    }

    /// A revision that is compacted, or a key that may not be read, proves nothing.
    private void onRead(Probe probe, @Nullable GetResponse response, @Nullable Throwable failure) {
        if (failure instanceof EtcdException cause && cause.mayPass()) {
            calls.transport().runAfterDelay(() -> serial.execute(this::readNext), RETRY_DELAY_NANOS);
            return;
        }
        probes.remove();
        readNext();
        if (failure instanceof RefusedException refusal && refusal.is(Refusal.FUTURE_REVISION)) {
            probe.onMismatch.accept("it lacks revision " + probe.revision);
        } else if (response != null && probe.expected != null && !response.kvs().contains(probe.expected)) {
            probe.onMismatch.accept("its revision " + probe.revision + " has other content");
        }
    }
}
