package dev.cetera.index;

import dev.cetera.scan.ScanMeter;
import java.io.IOException;
import java.util.Arrays;

/// Iterates over the keys of a range in order, each with its newest version at a revision. Confined to one thread at a
/// time. Its [IndexSnapshot] must stay retained.
///
/// An ascending scan at a past revision skips the subtrees that have only newer entries.
public final class KeyCursor {
    /// The value of `skipThreshold` for a cursor that also returns deleted keys.
    static final int ALL_KEYS = 0;

    /// The value of `skipThreshold` for a cursor that does not read the newest revision in full.
    static final int NO_SKIPPING = Integer.MAX_VALUE;

    /// A key is *hot* from a version of this fraction of `skipThreshold` on.
    private static final int HOT_VERSION_DIVISOR = 16;

    private final IndexSnapshot snapshot;
    private final MergingCursor entries;
    private final byte[] first;
    private final EntryKey end;
    private final long revision;
    private final int lastSub;
    private final int skipThreshold;
    private boolean started;
    private boolean onKey;

    /// The number of keys to return before the next [#skipSupersededVersions].
    private long keysUntilSkip;

    /// @param lastSub the last sub revision of `revision` that it sees
    /// @param skipThreshold the number of consecutive deleted keys after which it tries to skip ahead
    KeyCursor(
            IndexSnapshot snapshot,
            MergingCursor entries,
            byte[] first,
            byte[] end,
            long revision,
            int lastSub,
            int skipThreshold) {
        this.snapshot = snapshot;
        this.entries = entries;
        this.first = first;
        this.end = EntryKey.of(end);
        this.revision = revision;
        this.lastSub = lastSub;
        this.skipThreshold = skipThreshold;
    }

    /// Moves to the first or next key. Returns false at the end of the range.
    public boolean next() throws IOException {
        if (!started) {
            started = true;
            entries.seek(first);
        } else if (onKey) {
            boolean hasSearched = entries.nextKey();
            if (--keysUntilSkip <= 0 && hasSearched && isInRange(entries) && isHot()) {
                skipSupersededVersions();
            }
        }
        onKey = false;
        for (int deletedCount = 0; isInRange(entries); ) {
            ScanMeter.charge(1);
            if (entries.version().isAfter(revision, lastSub)) {
                entries.advance(entries.key(), revision, lastSub);
            } else if (!entries.version().tombstone() || skipThreshold == ALL_KEYS) {
                onKey = true;
                return true;
            } else if (++deletedCount % skipThreshold != 0 || !(skipToRecentKey() || skipDeletedPrefix())) {
                entries.nextKey();
            }
        }
        return false;
    }

    /// Returns the current key, which the caller must not modify.
    public byte[] key() throws IOException {
        return entries.key().bytes();
    }

    public int keyLength() {
        return entries.key().length();
    }

    public KeyVersion version() {
        return entries.version();
    }

    private boolean isInRange(EntryCursor cursor) throws IOException {
        return cursor.isValid() && cursor.key().compare(end) < 0;
    }

    private boolean isHot() {
        return skipThreshold != ALL_KEYS
                && skipThreshold != NO_SKIPPING
                && version().version() >= skipThreshold / HOT_VERSION_DIVISOR
                && entries.isInMemory()
                && snapshot.areMemTablesNewest();
    }

    /// Looks ahead in the memtables. If these have every live key of that stretch, as its count shows, the runs have
    /// only old versions there and are skipped. Hot keys would otherwise cost a search in each run.
    private void skipSupersededVersions() throws IOException {
        var from = key();
        var recent = snapshot.memTableEntries();
        recent.seek(from);
        int liveCount = 0;
        for (int i = 0; i < skipThreshold && isInRange(recent); i++, recent.nextKey()) {
            liveCount += recent.version().tombstone() ? 0 : 1;
        }
        var to = (isInRange(recent) ? recent.key() : end).bytes();
        long count = snapshot.count(from, to, revision).keys();
        if (count == liveCount) {
            entries.skipRunsTo(to);
        }
        keysUntilSkip = count;
    }

    /// Moves to the next recent key if one count shows that none before it is live. In the queue of a lock, each
    /// earlier holder has left a deleted key, and the live ones are recent.
    private boolean skipToRecentKey() throws IOException {
        var key = key();
        var target = snapshot.guessLiveKey(key, end.bytes());
        if (Arrays.equals(target, key) || snapshot.count(key, target, revision).keys() != 0) {
            return false;
        }
        entries.advance(EntryKey.of(target), Long.MAX_VALUE, Integer.MAX_VALUE);
        return true;
    }

    /// Finds the shortest prefix of the current key under which no later key is live, and moves past it. A long stretch
    /// of deleted keys thus costs a few counts for each branching of its keys, not a scan.
    ///
    /// @return false if there is no such prefix
    private boolean skipDeletedPrefix() throws IOException {
        var key = key();
        int low = 0;
        int high = key.length + 1;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (snapshot.count(key, endOfPrefix(key, middle), revision).keys() == 0) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        if (high > key.length) {
            return false;
        }
        entries.advance(EntryKey.of(endOfPrefix(key, high)), Long.MAX_VALUE, Integer.MAX_VALUE);
        return true;
    }

    /// Returns the first key after all those that share the first `length` bytes, but at most the end of the range.
    private byte[] endOfPrefix(byte[] key, int length) throws IOException {
        for (int i = length - 1; i >= 0; i--) {
            if (key[i] != (byte) 0xff) {
                var successor = Arrays.copyOf(key, i + 1);
                successor[i]++;
                return Arrays.compareUnsigned(successor, end.bytes()) < 0 ? successor : end.bytes();
            }
        }
        return end.bytes();
    }
}
