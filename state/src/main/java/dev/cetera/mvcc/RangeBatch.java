package dev.cetera.mvcc;

import dev.cetera.api.Refusal;
import dev.cetera.schema.KeyValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// The reads of one request. They are done at once while their total size is small. Of any further one, the batch
/// records only the position in the history, and a [RangeCursor] reads it later. Confined to one thread.
public final class RangeBatch {
    /// The result of one read.
    ///
    /// @param kvs empty if the read is deferred
    /// @param more whether the limit truncated the result; false if the read is deferred
    /// @param count the number of keys in the range, before the filter and the limit
    /// @param revision the revision of the view, regardless of the requested one
    public record Result(List<KeyValue> kvs, boolean more, long count, long revision, boolean deferred) {}

    private final Store store;
    private final List<RangePosition> deferred = new ArrayList<>();
    private long remainingBytes;

    /// @param immediateBytes the total size of the key-values that are read at once
    public RangeBatch(Store store, long immediateBytes) {
        this.store = store;
        this.remainingBytes = immediateBytes;
    }

    /// Reads a range from a view, or defers that. Fails with the same errors as [View#range].
    public Outcome<Result> read(View view, RangeSpec spec) throws IOException {
        return read(view, spec, RangePosition.ALL_CHANGES);
    }

    /// Reads a range as a transaction sees it now, or defers that. A deferred read does not see later changes.
    public Outcome<Result> read(WriteTxn txn, RangeSpec spec) throws IOException {
        boolean seesChanges = spec.query().revision() <= 0 && txn.changeCount() > 0;
        return read(txn.peek(), spec, seesChanges ? txn.changeCount() - 1 : RangePosition.ALL_CHANGES);
    }

    private Outcome<Result> read(View view, RangeSpec spec, int lastSub) throws IOException {
        var position = RangePosition.of(view, spec);
        var refusal = view.checkRevision(position.revision());
        if (refusal != null) {
            return new Outcome.Refused<>(refusal);
        }
        if (!view.index().retain()) {
            return new Outcome.Refused<>(Refusal.COMPACTED);
        }
        try (var reader = new RecordReader(store, view, position.revision())) {
            var result = spec.query().isOneKey() ? readKey(view, reader, position) : readRange(view, reader, position);
            if (result.deferred) {
                deferred.add(new RangePosition(spec, position.revision(), lastSub, result.count));
            }
            for (var kv : result.kvs) {
                remainingBytes -= kv.repeatedFieldBytes();
            }
            return new Outcome.Success<>(result);
        } catch (RecordReader.StaleViewException _) {
            return new Outcome.Refused<>(Refusal.COMPACTED);
        } finally {
            view.index().release();
        }
    }

    private Result readKey(View view, RecordReader reader, RangePosition position)
            throws IOException, RecordReader.StaleViewException {
        var spec = position.spec();
        var version = view.liveAt(spec.query().key(), position.revision());
        if (version == null
                || spec.maxVisited() == 0
                || (spec.filter() != null && !spec.filter().test(version))) {
            return new Result(List.of(), false, version == null ? 0 : 1, view.revision(), false);
        }
        if (KeyValue.repeatedFieldBytes(version.bytes()) > remainingBytes) {
            return new Result(List.of(), false, 1, view.revision(), true);
        }
        var kv = reader.read(version);
        return new Result(List.of(spec.keysOnly() ? kv.withoutValue() : kv), false, 1, view.revision(), false);
    }

    private Result readRange(View view, RecordReader reader, RangePosition position)
            throws IOException, RecordReader.StaleViewException {
        var scan = new RangeScan(view, completeRecords(reader), position);
        if (position.spec().maxVisited() == 0) {
            return new Result(List.of(), false, scan.count(), view.revision(), false);
        }
        if (!scan.visitsAtMost(remainingBytes)) {
            return new Result(List.of(), false, scan.count(), view.revision(), true);
        }
        reader.requireComplete();
        var summary = scan.summarize(Long.MAX_VALUE, Long.MAX_VALUE, SpareMemory.NONE);
        return new Result(Objects.requireNonNull(summary.kvs()), summary.more(), scan.count(), view.revision(), false);
    }

    /// Adapts a reader that must pass [RecordReader#requireComplete] before its first read.
    private static SortedVersions.Records completeRecords(RecordReader reader) {
        return version -> {
            try {
                return reader.read(version);
            } catch (RecordReader.StaleViewException e) {
                throw new IllegalStateException("data is missing from a backend snapshot", e);
            }
        };
    }

    /// Opens a cursor over the deferred reads, of which there must be one. The caller must close it.
    ///
    /// @param view the view that was read, or the first one that has the changes of the transaction
    public Outcome<RangeCursor> openDeferred(View view) throws IOException {
        return RangeCursor.open(store, view, deferred);
    }
}
