package dev.cetera.rpc.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.heap.HeapPlan;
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
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The watch service without threads, on a history of puts. Like the backend, the history returns a new copy of a value
/// for each read. Confined to the test's thread.
public final class ManualWatches implements HistorySource {
    /// Revision r is at index r - 2. It changes one key.
    private final List<Changes> revisions = new ArrayList<>();

    private final WatchDispatcher dispatcher;

    /// @param eventBytes the unread events that fill their budget
    public ManualWatches(Node node, TimeSource time, long eventBytes) {
        dispatcher = new WatchDispatcher(
                new EventRing(1024, 1 << 20, 1),
                this,
                WatchContext.of(node),
                WatchLimits.DEFAULTS,
                1_000_000_000,
                new WatchDispatcher.Environment(time, Runnable::run, () -> {}, new HeapPlan(8 * eventBytes)));
        assertThat(dispatcher.memory().eventLimitBytes()).isEqualTo(eventBytes);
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
        return dispatcher.memory().eventBytes();
    }

    public boolean hasUnreadLargeResponse() {
        return dispatcher.memory().hasUnreadLargeResponse();
    }

    public void put(String key, int valueBytes) {
        putInOneRevision(key, 1, valueBytes);
    }

    public void putInOneRevision(String key, int count, int valueBytes) {
        dispatcher.publish(append(key, count, valueBytes));
    }

    /// Adds a put that watchers must read from the history.
    public void putInThePast(String key, int valueBytes) {
        dispatcher.restart(append(key, 1, valueBytes).revision());
    }

    public long revision() {
        return revisions.size() + 1L;
    }

    private Changes append(String key, int count, int valueBytes) {
        long revision = revision() + 1;
        var kv = KeyValue.put(WatchTestHistory.bytes(key), revision, revision, 1, new byte[valueBytes], 0);
        revisions.add(new Changes(revision, Collections.nCopies(count, new Event(Event.Type.PUT, kv))));
        return revisions.getLast();
    }

    @Override
    public long compactRevision() {
        return -1;
    }

    @Override
    public Outcome<History> history(long fromRevision, History.Limits limits) {
        var copies = new ArrayList<Changes>();
        long next = fromRevision;
        for (long bytes = 0;
                next <= revision() && copies.size() < limits.maxRevisions() && bytes < limits.maxBytes(); ) {
            var events = new ArrayList<Event>();
            for (var event : revisions.get((int) next - 2).events()) {
                events.add(
                        new Event(event.type(), KeyValue.of(event.kv().encoded().clone())));
                bytes += event.kv().encoded().length;
            }
            copies.add(new Changes(next++, events));
        }
        return new Outcome.Success<>(new History(copies, next, revision()));
    }

    @Override
    public Outcome<RevisionChanges> changes(long revision, KeyRange range) {
        throw new AssertionError("no revision is large");
    }

    @Override
    public long firstChange(KeyRange range, long fromRevision, int maxKeys) {
        return revisions.stream()
                .map(changes -> changes.events().getFirst().kv())
                .filter(kv -> kv.modRevision() >= fromRevision && range.contains(kv.key()))
                .mapToLong(KeyValue::modRevision)
                .findFirst()
                .orElse(revision() + 1);
    }

    @Override
    public @Nullable KeyValue previousKv(KeyValue kv) {
        return null;
    }
}
