package dev.cetera.raft;

import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// The raft log: the entries since the last compaction, and the committed, applying and applied indexes. Confined to
/// its [Raft].
///
/// `base` is the index of the last compacted entry, whose term is still known. In ascending order:
///
///       base | first ... applied ... applying ... committed ... last
///
/// The entries up to `evicted` are only on disk. The log keeps their [LogOutline], and their data takes a [Fetch].
///
/// Invariants: indexes are consecutive and terms never decrease; `applied <= applying <= committed <= last`; `base <=
/// applying`; `base <= evicted <= committed`; committed entries are never overwritten. `applied` is below `base` only
/// while a snapshot from the leader is being installed.
final class Log {
    /// An upper bound on an entry's encoding overhead in a message: tags, term, index, type and length.
    static final int ENTRY_OVERHEAD = 32;

    private static final int MIN_CAPACITY = 64;

    /// The maximum number of entries in one apply batch. It limits a batch to a few milliseconds of work, so that
    /// the applying thread stays responsive.
    static final int MAX_APPLY_BATCH = 4_096;

    private long base;

    /// The entries after `base`, up to `evicted`.
    private LogOutline outline;

    private long evicted;

    /// Whether the disk may hold entries up to `base` that [#prepend] has yet to add.
    private boolean mayHaveOlderEntries;

    /// The backing array. The entry at `index` is `slots[head + index - evicted - 1]`.
    private @Nullable Entry[] slots = new @Nullable Entry[MIN_CAPACITY];

    private int head;
    private int size;
    private long bytes;

    private long committed;
    private long applying;
    private long applied;

    /// The total [#sizeOf] the entries after `applying`, up to `committed`.
    private long backlogBytes;

    /// An upper bound on the index of the last configuration change.
    private long lastConfChangeIndex;

    /// The most recent slice, cached because several peers usually need the same one.
    private List<Entry> lastSlice = List.of();

    Log(SnapshotMeta snapshot, List<Entry> entries, long committed, long applied) {
        this(new LogOutline(snapshot.index(), snapshot.term()), entries, committed, applied);
    }

    /// Creates a log of the committed entries in `onDisk`, followed by `entries`.
    Log(LogOutline onDisk, List<Entry> entries, long committed, long applied) {
        outline = onDisk.copy();
        base = outline.base();
        evicted = outline.lastIndex();
        long knownCommitted = 0;
        for (var entry : entries) {
            if (entry.type() != EntryType.NORMAL) {
                // The leader that appended this change had applied the previous one, so that one is committed, even if
                // a crash lost the commit index. A member that is two configurations behind could otherwise be elected
                // as a second leader.
                knownCommitted = lastConfChangeIndex;
            }
            append(entry);
        }
        if (committed > lastIndex() || applied > lastIndex()) {
            throw new IllegalStateException("committed " + committed + " and applied " + applied + " are out of range ["
                    + base + ", " + lastIndex() + "]");
        }
        this.applied = Math.max(applied, base);
        this.applying = this.applied;
        this.committed = Math.max(Math.max(committed, endsInBootstrap() ? 0 : knownCommitted), this.applied);
        this.committed = Math.max(this.committed, evicted);
        backlogBytes = (applying < evicted ? onDisk.appendedBytes() : 0)
                + sizeIn(Math.max(applying, evicted) + 1, this.committed);
    }

    /// Returns whether the log holds nothing but the configuration changes that bootstrap the cluster. Some may be
    /// missing, and the others would add up to a configuration that never existed, perhaps of this member alone.
    private boolean endsInBootstrap() {
        return evicted == 0
                && size > 0
                && lastConfChangeIndex >= size
                && LongStream.rangeClosed(1, size)
                        .allMatch(index -> entryAt(index).type() != EntryType.NORMAL);
    }

    long base() {
        return base;
    }

    long firstIndex() {
        return base + 1;
    }

    /// Returns the index before the first entry in memory.
    long evicted() {
        return evicted;
    }

    long lastIndex() {
        return evicted + size;
    }

    long lastTerm() {
        return termAt(lastIndex());
    }

    /// Returns the total data size of the entries in memory.
    long bytes() {
        return bytes;
    }

    long committed() {
        return committed;
    }

    long applying() {
        return applying;
    }

    long applied() {
        return applied;
    }

    long backlogBytes() {
        return backlogBytes;
    }

    /// Returns the size of an entry's data plus its overhead.
    static long sizeOf(Entry entry) {
        return (long) entry.data().length + ENTRY_OVERHEAD;
    }

    private long sizeIn(long from, long to) {
        return bytesIn(from, to) + Math.max(0, to - from + 1) * ENTRY_OVERHEAD;
    }

    /// Returns an entry that is in memory.
    Entry entryAt(long index) {
        if (index <= evicted || index > lastIndex()) {
            throw new IllegalStateException(
                    "no entry at " + index + ", the log has [" + (evicted + 1) + ", " + lastIndex() + "]");
        }
        return Objects.requireNonNull(slots[head + (int) (index - evicted) - 1]);
    }

    long termAt(long index) {
        return index <= evicted ? outline.termAt(index) : entryAt(index).term();
    }

    /// Returns whether the entry at `index`, which may be the last compacted one, has the given term.
    boolean matches(long index, long term) {
        return index >= base && index <= lastIndex() && termAt(index) == term;
    }

    /// Returns whether a log with the given last term and index is at least as up-to-date as this one (§5.4.1).
    boolean isUpToDate(long otherLastTerm, long otherLastIndex) {
        return otherLastTerm > lastTerm() || (otherLastTerm == lastTerm() && otherLastIndex >= lastIndex());
    }

    /// Returns the largest index up to `index` whose term is at most `term`. Returns `base` if there is none,
    /// because earlier terms are unknown.
    long findConflictByTerm(long index, long term) {
        long low = base;
        long high = Math.min(index, lastIndex());
        while (low < high) {
            long middle = low + (high - low + 1) / 2;
            if (termAt(middle) <= term) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    void append(Entry entry) {
        if (entry.index() != lastIndex() + 1 || entry.term() < lastTerm()) {
            throw new IllegalStateException(entry + " cannot follow " + lastTerm() + "/" + lastIndex());
        }
        if (head + size == slots.length) {
            ensureCapacity();
        }
        slots[head + size] = entry;
        size++;
        bytes += entry.data().length;
        if (entry.type() != EntryType.NORMAL) {
            lastConfChangeIndex = entry.index();
        }
    }

    /// Moves the entries to the front if at least half of the array is free, and doubles it otherwise. Appends
    /// therefore take amortized constant time.
    private void ensureCapacity() {
        if (head >= slots.length / 2) {
            System.arraycopy(slots, head, slots, 0, size);
            Arrays.fill(slots, size, head + size, null);
        } else {
            var grown = new @Nullable Entry[slots.length * 2];
            System.arraycopy(slots, head, grown, 0, size);
            slots = grown;
        }
        head = 0;
    }

    /// Removes the entries from `index` on, which must be uncommitted.
    void truncateFrom(long index) {
        if (index <= committed) {
            throw new IllegalStateException(
                    "entry " + index + " conflicts with the committed entry, committed is " + committed);
        }
        while (lastIndex() >= index) {
            bytes -= entryAt(lastIndex()).data().length;
            size--;
            slots[head + size] = null;
        }
        lastConfChangeIndex = Math.min(lastConfChangeIndex, index - 1);
        lastSlice = List.of();
    }

    /// Returns the index to compact to, so that at most `keepEntries` entries and `keepBytes` bytes of data remain
    /// in memory up to `index`. Never returns more than `index`.
    long compactionIndex(long index, long keepEntries, long keepBytes) {
        long to = index;
        long bytes = 0;
        while (to > evicted && index - to < keepEntries) {
            bytes += entryAt(to).data().length;
            if (bytes > keepBytes) {
                break;
            }
            to--;
        }
        return to;
    }

    /// Discards the entries up to and including `index`.
    void compact(long index) {
        if (index > applied) {
            throw new IllegalStateException("compaction at " + index + " before it is applied, applied is " + applied);
        }
        if (index <= base) {
            return;
        }
        evict(index);
        outline.compact(index);
        base = index;
        mayHaveOlderEntries = false;
    }

    /// Drops the data of the entries up to and including `index`, which must be committed and durable.
    void evict(long index) {
        if (index <= evicted) {
            return;
        }
        while (evicted < index) {
            var entry = Objects.requireNonNull(slots[head]);
            outline.append(entry);
            bytes -= entry.data().length;
            slots[head] = null;
            head++;
            size--;
            evicted++;
        }
        lastSlice = List.of();
        shrink();
    }

    /// Returns the index up to which entries must be evicted, so that the [#sizeOf] the others is at most `maxBytes`.
    /// Never returns more than `limit`.
    long evictionIndex(long limit, long maxBytes) {
        long remaining = bytes + (long) size * ENTRY_OVERHEAD;
        long to = evicted;
        while (remaining > maxBytes && to < limit) {
            remaining -= sizeOf(entryAt(++to));
        }
        return to;
    }

    /// Returns whether `entries` are a valid result of `fetch`.
    boolean isValidFetchResult(Fetch fetch, List<Entry> entries) {
        long index = fetch.from();
        for (var entry : entries) {
            if (entry.index() != index++ || !matches(entry.index(), entry.term())) {
                return false;
            }
        }
        return !entries.isEmpty() && entries.getLast().index() <= fetch.to();
    }

    void expectOlderEntries() {
        mayHaveOlderEntries = true;
    }

    boolean mayHaveOlderEntries() {
        return mayHaveOlderEntries;
    }

    /// Adds the expected entries before the first one. Ignores them if the log was compacted in the meantime.
    void prepend(@Nullable LogOutline older) {
        if (mayHaveOlderEntries && older != null) {
            outline.prepend(older);
            base = outline.base();
        }
        mayHaveOlderEntries = false;
    }

    private void shrink() {
        if (slots.length > MIN_CAPACITY && size < slots.length / 8) {
            slots = Arrays.copyOfRange(slots, head, head + Math.max(MIN_CAPACITY, slots.length / 4));
            head = 0;
        }
    }

    /// Discards all entries and restarts the log at the snapshot, whose index becomes the committed and applying index.
    void restore(SnapshotMeta snapshot) {
        slots = new @Nullable Entry[MIN_CAPACITY];
        head = 0;
        size = 0;
        bytes = 0;
        base = snapshot.index();
        outline = new LogOutline(base, snapshot.term());
        evicted = base;
        mayHaveOlderEntries = false;
        backlogBytes = 0;
        committed = base;
        applying = base;
        lastSlice = List.of();
    }

    /// Returns an immutable list of the entries from `from` to `to`, inclusive.
    List<Entry> slice(long from, long to) {
        if (from > to) {
            return List.of();
        }
        if (lastSlice.size() == to - from + 1 && lastSlice.getFirst().index() == from) {
            return lastSlice;
        }
        if (from <= evicted || to > lastIndex()) {
            throw new IllegalStateException(
                    "no entries [" + from + ", " + to + "] in [" + (evicted + 1) + ", " + lastIndex() + "]");
        }
        int start = head + (int) (from - evicted) - 1;
        lastSlice = Collections.unmodifiableList(
                Arrays.asList(Arrays.copyOfRange(slots, start, start + (int) (to - from) + 1, Entry[].class)));
        return lastSlice;
    }

    /// Returns the entries starting at `from` that fit in `limit` bytes, but at least one if any exists.
    List<Entry> sliceWithin(long from, long limit) {
        return slice(from, lastIndexWithin(from, lastIndex(), limit));
    }

    /// Returns the last index up to `end` such that the entries starting at `from` fit in `limit` bytes. The first
    /// entry always fits.
    private long lastIndexWithin(long from, long end, long limit) {
        long remaining = limit;
        long to = from - 1;
        while (to < end) {
            remaining -= entryAt(to + 1).data().length + ENTRY_OVERHEAD;
            if (remaining < 0 && to >= from) {
                break;
            }
            to++;
        }
        return to;
    }

    /// Returns the total data size of the entries from `from` to `to`, inclusive.
    long bytesIn(long from, long to) {
        long sum = 0;
        for (long index = from; index <= to; index++) {
            sum += entryAt(index).data().length;
        }
        return sum;
    }

    /// Advances the commit index to `index`, unless the log ends in the bootstrap entries. It never decreases.
    void commitTo(long index) {
        if (index > lastIndex()) {
            throw new IllegalStateException("tocommit(" + index + ") is out of range [lastIndex(" + lastIndex()
                    + ")]. Was the raft log corrupted, truncated, or lost?");
        }
        if (endsInBootstrap()) {
            return;
        }
        backlogBytes += sizeIn(committed + 1, index);
        committed = Math.max(committed, index);
    }

    /// Returns the next committed entries to apply, up to index `limit`, and advances the applying index past them.
    /// The batch is limited to `bytes`, but holds at least one entry if any is available.
    List<Entry> nextCommittedEntries(long limit, long bytes) {
        long end = Math.min(Math.min(committed, limit), applying + MAX_APPLY_BATCH);
        if (end <= applying) {
            return List.of();
        }
        long from = applying + 1;
        var batch = slice(from, lastIndexWithin(from, end, bytes));
        markDelivered(batch);
        return batch;
    }

    /// Advances the applying index past the next entries.
    void markDelivered(List<Entry> batch) {
        for (var entry : batch) {
            backlogBytes -= sizeOf(entry);
        }
        applying = batch.getLast().index();
        if (applying == committed) {
            backlogBytes = 0; // the initial value is an upper bound
        }
    }

    void appliedTo(long index) {
        if (index > applying) {
            throw new IllegalStateException(
                    "applied " + index + " before it was returned for applying, applying is " + applying);
        }
        applied = Math.max(applied, index);
    }

    /// Returns whether a configuration change is committed but not yet applied.
    boolean hasUnappliedConfChange() {
        return hasConfChange(applied + 1, committed);
    }

    /// Returns the index before the first uncommitted configuration change, or the last index if there is none.
    long lastIndexBeforeUncommittedConfChange() {
        for (long index = committed() + 1; index <= Math.min(lastIndex(), lastConfChangeIndex); index++) {
            if (entryAt(index).type() != EntryType.NORMAL) {
                return index - 1;
            }
        }
        return lastIndex();
    }

    /// Returns whether an uncompacted entry from `from` to `to`, inclusive, is a configuration change.
    boolean hasConfChange(long from, long to) {
        if (from <= evicted && outline.hasConfChange(from, to)) {
            return true;
        }
        for (long index = Math.max(from, evicted + 1); index <= Math.min(to, lastConfChangeIndex); index++) {
            if (entryAt(index).type() != EntryType.NORMAL) {
                return true;
            }
        }
        return false;
    }
}
