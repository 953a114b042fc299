package dev.cetera.rpc.watch;

import dev.cetera.loop.TimeSource;
import dev.cetera.mvcc.Changes;
import dev.cetera.mvcc.Event;
import dev.cetera.mvcc.History;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RevisionChanges;
import dev.cetera.node.Node;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.schema.KeyValue;
import dev.cetera.watch.EventRing;
import dev.cetera.watch.HistorySource;
import dev.cetera.watch.KeyRange;
import dev.cetera.watch.WatchLimits;
import io.grpc.ServerServiceDefinition;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The watch service without threads, on a history of puts. Like the backend, the history returns a new copy of a value
/// for each read. Confined to the test's thread.
public final class ManualWatches implements HistorySource {
    /// The put of revision r is at index r - 2.
    private final List<KeyValue> puts = new ArrayList<>();

    private final WatchDispatcher dispatcher;
    private final long unavailableBytes;

    /// @param eventBytes the unread events that fill their budget
    public ManualWatches(Node node, TimeSource time, long eventBytes) {
        dispatcher = new WatchDispatcher(
                new EventRing(1024, 1 << 20, 1),
                this,
                WatchContext.of(node),
                WatchLimits.DEFAULTS,
                1_000_000_000,
                new WatchDispatcher.Environment(time, Runnable::run, () -> {}));
        unavailableBytes = dispatcher.memory().eventLimitBytes() - eventBytes;
        dispatcher.memory().retain(this, unavailableBytes);
    }

    public ServerServiceDefinition service(RpcLimits limits) {
        return new WatchService(dispatcher, limits, RequestInterceptor.NONE).definition();
    }

    /// Returns whether there was any work.
    public boolean runBatch() {
        try {
            return dispatcher.runBatch();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public long eventBytes() {
        return dispatcher.memory().eventBytes() - unavailableBytes;
    }

    public void put(String key, int valueBytes) {
        dispatcher.publish(changesOf(append(key, valueBytes)));
    }

    /// Adds a put that watchers must read from the history.
    public void putInThePast(String key, int valueBytes) {
        dispatcher.restart(append(key, valueBytes).modRevision());
    }

    private KeyValue append(String key, int valueBytes) {
        long revision = puts.size() + 2L;
        puts.add(KeyValue.put(WatchTestHistory.bytes(key), revision, revision, 1, new byte[valueBytes], 0));
        return puts.getLast();
    }

    private static Changes changesOf(KeyValue kv) {
        return new Changes(kv.modRevision(), List.of(new Event(Event.Type.PUT, kv)));
    }

    @Override
    public long compactRevision() {
        return -1;
    }

    @Override
    public Outcome<History> history(long fromRevision, History.Limits limits) {
        var copy = KeyValue.of(puts.get((int) fromRevision - 2).encoded().clone());
        return new Outcome.Success<>(new History(List.of(changesOf(copy)), fromRevision + 1, puts.size() + 1L));
    }

    @Override
    public Outcome<RevisionChanges> changes(long revision, KeyRange range) {
        throw new AssertionError("no revision is large");
    }

    @Override
    public long firstChange(KeyRange range, long fromRevision, int maxKeys) {
        return puts.stream()
                .filter(kv -> kv.modRevision() >= fromRevision && range.contains(kv.key()))
                .mapToLong(KeyValue::modRevision)
                .findFirst()
                .orElse(puts.size() + 2L);
    }

    @Override
    public @Nullable KeyValue previousKv(KeyValue kv) {
        return null;
    }
}
