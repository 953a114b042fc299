package dev.cetera.raft;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;

/// What raft needs to know of consecutive entries whose data is only on disk: their terms, and the configuration
/// changes among them. Its size does not depend on the number of entries. Confined to one thread at a time.
public final class LogOutline {
    /// The term of each index from the key up to the next key. Invariant: the first key is `base`.
    private final TreeMap<Long, Long> terms = new TreeMap<>();

    private final ArrayList<Entry> confChanges = new ArrayList<>();
    private long lastIndex;
    private long lastTerm;
    private long appendedBytes;

    /// Creates an empty outline that follows the entry with the given index and term.
    public LogOutline(long base, long baseTerm) {
        terms.put(base, baseTerm);
        lastIndex = base;
        lastTerm = baseTerm;
    }

    LogOutline copy() {
        var copy = new LogOutline(lastIndex, lastTerm);
        copy.prepend(this);
        return copy;
    }

    /// Returns the index before the first entry.
    public long base() {
        return terms.firstKey();
    }

    /// Returns the index of the last entry, or [#base] if there is none.
    public long lastIndex() {
        return lastIndex;
    }

    /// Returns the term at an index from [#base] to [#lastIndex].
    public long termAt(long index) {
        if (index == lastIndex) {
            return lastTerm;
        }
        if (index < base() || index > lastIndex) {
            throw new IllegalStateException("no term at " + index + " in [" + base() + ", " + lastIndex + "]");
        }
        return Objects.requireNonNull(terms.floorEntry(index)).getValue();
    }

    /// Returns the configuration changes, in order.
    public List<Entry> confChanges() {
        return List.copyOf(confChanges);
    }

    boolean hasConfChange(long from, long to) {
        for (var change : confChanges) {
            if (change.index() >= from && change.index() <= to) {
                return true;
            }
        }
        return false;
    }

    /// Returns the total [Log#sizeOf] all entries that were ever appended.
    long appendedBytes() {
        return appendedBytes;
    }

    /// Adds the entry that follows the last one.
    public void append(Entry entry) {
        if (entry.index() != lastIndex + 1) {
            throw new IllegalStateException(entry + " cannot follow " + lastTerm + "/" + lastIndex);
        }
        if (entry.term() != lastTerm) {
            terms.put(entry.index(), entry.term());
        }
        if (entry.type() != EntryType.NORMAL) {
            confChanges.add(entry);
        }
        lastIndex = entry.index();
        lastTerm = entry.term();
        appendedBytes += Log.sizeOf(entry);
    }

    /// Removes the entries from `index` on, which must be after [#base].
    public void truncateFrom(long index) {
        lastTerm = termAt(index - 1);
        lastIndex = index - 1;
        terms.tailMap(index, true).clear();
        confChanges.removeIf(change -> change.index() >= index);
    }

    /// Removes the entries up to and including `index`, which must be from [#base] to [#lastIndex].
    public void compact(long index) {
        long term = termAt(index);
        terms.headMap(index, false).clear();
        terms.put(index, term);
        confChanges.removeIf(change -> change.index() <= index);
    }

    /// Adds the entries of an outline that ends at [#base].
    void prepend(LogOutline older) {
        if (older.lastIndex != base() || older.lastTerm != termAt(base())) {
            throw new IllegalStateException(older + " cannot precede " + this);
        }
        terms.putAll(older.terms);
        confChanges.addAll(0, older.confChanges);
    }

    @Override
    public String toString() {
        return "terms " + terms + " up to index " + lastIndex;
    }
}
