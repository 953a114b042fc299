package dev.cetera.proxy.grpc.watch;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.metrics.Counter;
import dev.cetera.metrics.GrpcProxyMetrics;
import dev.cetera.proxy.grpc.call.Credentials;
import dev.cetera.proxy.grpc.call.Namespace;
import dev.cetera.proxy.grpc.call.ProxyThread;
import dev.cetera.proxy.grpc.call.Upstream;
import dev.cetera.rpc.MethodTraits;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import java.io.InputStream;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Serves the Watch service from as few upstream watches as possible.
///
/// A watcher attaches to a [SharedWatch] whose buffer covers its position. If there is none, it gets a new one, which
/// merges into the others when it has caught up. A watcher that fell behind a buffer is handled the same way once its
/// client reads again, so the member's history replaces a per-watcher queue.
///
/// Confined to its own thread, except for [#startCall] and [#close].
public final class WatchCoalescer implements ServerCallHandler<InputStream, ByteString>, AutoCloseable {
    private static final Duration TICK_INTERVAL = Duration.ofSeconds(1);

    /// The heap size of an upstream watch, including its gRPC stream.
    private static final long SHARED_WATCH_BYTES = 8 << 10;

    final Upstream upstream;
    final MethodDescriptor<WatchRequest, UpstreamResponse> upstreamMethod;
    final Namespace namespace;
    final WatchLimits limits;
    final ProxyThread thread;
    final int maxRequestBytes;
    final Counter sentMessages;

    /// Bytes passed to connections and not yet sent.
    final AtomicLong unsentBytes = new AtomicLong();

    private final GrpcProxyMetrics metrics;
    private final Map<WatchKey, Set<SharedWatch>> sharedWatches = new HashMap<>();
    private final Set<ClientStream> streams = new LinkedHashSet<>();

    /// Streams that have something to send.
    private final SequencedSet<ClientStream> dirtyStreams = new LinkedHashSet<>();

    /// Streams that wait for `unsentBytes` to fall below the budget.
    private final Set<ClientStream> throttledStreams = new LinkedHashSet<>();

    /// All buffered batches, oldest first.
    private final SequencedMap<EventBatch, SharedWatch> batches = new LinkedHashMap<>();

    /// The header with the highest revision that any member has sent.
    private ResponseHeader header = ResponseHeader.getDefaultInstance();

    private long bufferBytes;
    private long watcherBytes;
    private long watcherCount;
    private long sharedCount;

    /// @param onFatalError called on an unexpected exception, after which the proxy must stop
    public WatchCoalescer(
            Upstream upstream,
            Namespace namespace,
            WatchLimits limits,
            int maxRequestBytes,
            GrpcProxyMetrics metrics,
            Consumer<Throwable> onFatalError) {
        this.upstream = upstream;
        this.upstreamMethod = UpstreamResponse.method(namespace);
        this.namespace = namespace;
        this.limits = limits;
        this.maxRequestBytes = maxRequestBytes;
        this.metrics = metrics;
        MethodTraits.registerMetrics(WatchGrpc.getServiceDescriptor(), metrics.grpc);
        sentMessages = metrics.grpc.of(WatchGrpc.getWatchMethod()).sent;
        thread = new ProxyThread("proxy-watch", onFatalError);
        thread.execute(this::tick);
    }

    @Override
    public ServerCall.Listener<InputStream> startCall(ServerCall<InputStream, ByteString> call, Metadata headers) {
        var stream = new ClientStream(this, call, Credentials.of(headers));
        call.sendHeaders(new Metadata());
        thread.execute(() -> streams.add(stream));
        call.request(1);
        return stream;
    }

    @Override
    public void close() {
        thread.close();
    }

    // Revisions

    ResponseHeader header() {
        return header;
    }

    void observeHeader(ResponseHeader received) {
        if (received.getRevision() >= header.getRevision() || received.getClusterId() != header.getClusterId()) {
            header = received;
        }
    }

    /// Returns the start revision for an upstream watch that must cover `position`. It is never a future revision,
    /// for which members report no progress.
    long startRevision(long position) {
        return header.getRevision() == 0 ? position : Math.min(position, header.getRevision());
    }

    // Watchers

    /// Reserves memory for a new watcher. Returns false if the budget is exhausted.
    boolean admit(Watcher watcher) {
        if (watcherBytes + SHARED_WATCH_BYTES * sharedCount + watcher.heapBytes() > limits.budgetBytes()) {
            return false;
        }
        watcherBytes += watcher.heapBytes();
        watcherCount++;
        publishGauges();
        return true;
    }

    void release(Watcher watcher) {
        watcher.ended = true;
        watcherBytes -= watcher.heapBytes();
        watcherCount--;
        if (watcher.source != null) {
            watcher.source.detach(watcher);
        }
        publishGauges();
    }

    /// Finds an upstream watch for a new watcher. Before the watcher may share one, a probe request checks its
    /// token and start revision and fetches the current revision. If the probe fails, the watcher gets a new
    /// upstream watch at its own start revision, and thus the member's own response.
    ///
    /// @return the probe in flight, or null
    @Nullable
    Future<?> create(Watcher watcher) {
        long fromRevision = watcher.position;
        if (fromRevision < 0 || (fromRevision == 0 && !sharedWatches.containsKey(watcher.key))) {
            open(watcher, fromRevision);
            return null;
        }
        var probe = upstream.call(
                KVGrpc.getTxnMethod(),
                watcher.key.probeRequest(fromRevision <= header.getRevision() ? fromRevision : 0),
                watcher.key.credentials().settings());
        var _ = probe.whenComplete((response, _) ->
                thread.execute(() -> onProbeResult(watcher, response == null ? null : response.getHeader())));
        return probe;
    }

    private void onProbeResult(Watcher watcher, @Nullable ResponseHeader probeHeader) {
        if (watcher.ended) {
            return;
        }
        if (probeHeader == null) {
            open(watcher, watcher.position);
            return;
        }
        observeHeader(probeHeader);
        watcher.startAfter(probeHeader);
        assignUpstreamWatch(watcher);
    }

    /// Attaches a watcher to the most advanced upstream watch that covers its position, or to a new one.
    void assignUpstreamWatch(Watcher watcher) {
        SharedWatch best = null;
        for (var candidate : sharedWatches.getOrDefault(watcher.key, Set.of())) {
            if (candidate.covers(watcher) && (best == null || candidate.nextRevision() > best.nextRevision())) {
                best = candidate;
            }
        }
        if (best == null) {
            open(watcher, startRevision(watcher.position));
        } else {
            best.attach(watcher);
        }
    }

    private void open(Watcher watcher, long fromRevision) {
        var watch = new SharedWatch(this, watcher.key, fromRevision);
        sharedWatches.computeIfAbsent(watcher.key, _ -> new LinkedHashSet<>()).add(watch);
        sharedCount++;
        publishGauges();
        watch.attach(watcher);
    }

    /// Moves the watchers of `watch` to the upstream watches with the same key that have reached `revision`.
    void merge(SharedWatch watch, long revision) {
        for (var other : sharedWatches.getOrDefault(watch.key, Set.of())) {
            if (other != watch && other.isEstablished() && other.nextRevision() >= revision && watch.mergeInto(other)) {
                return;
            }
        }
    }

    void onWatchClosed(SharedWatch watch, Collection<EventBatch> buffer) {
        buffer.forEach(this::onBatchEvicted);
        sharedWatches.computeIfPresent(
                watch.key, (_, watches) -> watches.remove(watch) && watches.isEmpty() ? null : watches);
        sharedCount--;
        publishGauges();
    }

    private void publishGauges() {
        metrics.upstreamWatches.set((double) sharedCount);
        metrics.watchersCoalescing.set((double) Math.max(0, watcherCount - sharedCount));
    }

    // Buffered events

    /// @param savedEvents how many more events the member would have sent without coalescing
    void onBatchBuffered(SharedWatch watch, EventBatch batch, long savedEvents) {
        batches.put(batch, watch);
        bufferBytes += batch.heapBytes();
        metrics.watchBufferBytes.set((double) bufferBytes);
        metrics.eventsCoalescing.add(savedEvents);
    }

    void onBatchEvicted(EventBatch batch) {
        batches.remove(batch);
        batch.release();
        bufferBytes -= batch.heapBytes();
        metrics.watchBufferBytes.set((double) bufferBytes);
    }

    boolean isOverBudget() {
        return bufferBytes > limits.budgetBytes();
    }

    /// Evicts the oldest batches of all watches, but never the latest.
    void enforceBudget() {
        while (isOverBudget() && batches.size() > 1) {
            batches.firstEntry().getValue().evictOldest();
        }
    }

    // Streams

    /// Schedules the stream to send its pending responses after the currently queued tasks.
    void markDirty(ClientStream stream) {
        if (dirtyStreams.isEmpty()) {
            thread.execute(this::flush);
        }
        dirtyStreams.add(stream);
    }

    void flush() {
        while (!dirtyStreams.isEmpty()) {
            dirtyStreams.removeFirst().sendPending();
        }
    }

    /// Returns whether the unsent responses are within their budget. If not, the stream is marked dirty once they are.
    /// Small responses may exceed it by an eighth, so that they do not wait for the slow readers of large ones.
    boolean hasCapacityFor(ClientStream stream) {
        long excessBytes = unsentBytes.get() - limits.budgetBytes();
        if (excessBytes < 0 || (excessBytes < limits.budgetBytes() / 8 && stream.isNextResponseSmall())) {
            return true;
        }
        throttledStreams.add(stream);
        return false;
    }

    void resumeThrottled() {
        throttledStreams.forEach(this::markDirty);
        throttledStreams.clear();
    }

    void removeStream(ClientStream stream) {
        streams.remove(stream);
        throttledStreams.remove(stream);
    }

    private void tick() {
        sharedWatches.values().forEach(watches -> watches.forEach(SharedWatch::tick));
        if (unsentBytes.get() >= limits.budgetBytes() && !throttledStreams.isEmpty()) {
            List.copyOf(streams).forEach(ClientStream::resetIfStalled);
        }
        thread.schedule(this::tick, TICK_INTERVAL);
    }
}
