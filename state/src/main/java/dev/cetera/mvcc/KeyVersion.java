package dev.cetera.mvcc;

import dev.cetera.schema.Revision;
import org.jspecify.annotations.Nullable;

/// One revision of a key, linked to all older ones, so that the newest represents the key's whole history. Immutable:
/// adding a revision is a single allocation, and every reader keeps a stable history.
///
/// This class suffices for keys that were put only once, which most are. [Later] represents every other revision. Its
/// `jump` pointers form a skew-binary list (Myers 1983), so finding the version at a given revision takes a logarithmic
/// number of steps, however often the key changed.
sealed class KeyVersion permits KeyVersion.Later {
    private static final int TOMBSTONE = 1;
    private static final int LEASED = 2;

    final long main;
    /// The sub revision, shifted left past the two flags.
    private final int bits;

    /// The size of the stored key-value, so that a response can be sized without reading it; 0 for a tombstone.
    final int bytes;

    private KeyVersion(long main, long sub, int flags, int bytes) {
        if (sub > Revision.MAX_SUB) {
            throw new IllegalStateException("a transaction with more than " + Revision.MAX_SUB + " changes");
        }
        this.main = main;
        this.bits = (int) sub << 2 | flags;
        this.bytes = bytes;
    }

    /// @param older the previous revision of the key, or null if none is known
    static KeyVersion put(
            long main,
            long sub,
            long createRevision,
            long version,
            boolean leased,
            int bytes,
            @Nullable KeyVersion older) {
        var flags = leased ? LEASED : 0;
        return older == null && version == 1 && createRevision == main
                ? new KeyVersion(main, sub, flags, bytes)
                : new Later(main, sub, flags, bytes, createRevision, version, older);
    }

    static KeyVersion tombstone(long main, long sub, @Nullable KeyVersion older) {
        return new Later(main, sub, TOMBSTONE, 0, 0, 0, older);
    }

    final int sub() {
        return bits >>> 2;
    }

    final boolean isTombstone() {
        return (bits & TOMBSTONE) != 0;
    }

    final boolean isLeased() {
        return (bits & LEASED) != 0;
    }

    long createRevision() {
        return main;
    }

    /// Returns the number of puts since the key was created, including this one.
    long version() {
        return 1;
    }

    @Nullable
    KeyVersion older() {
        return null;
    }

    /// Returns the skip pointer: a revision at least as old as [#older], or this one if it is the oldest.
    KeyVersion jump() {
        return this;
    }

    /// Returns the number of older revisions.
    int depth() {
        return 0;
    }

    /// Returns the newest revision at or before `revision`, or null.
    final @Nullable KeyVersion asOf(long revision) {
        KeyVersion at = this;
        while (at != null && at.main > revision) {
            var skip = at.jump();
            at = skip != at && skip.main > revision ? skip : at.older();
        }
        return at;
    }

    /// Returns the oldest revision at or after `revision`, or null.
    final @Nullable KeyVersion since(long revision) {
        KeyVersion found = null;
        KeyVersion next = this;
        while (next != null && next.main >= revision) {
            found = next;
            var skip = next.jump();
            next = skip != next && skip.main >= revision ? skip : next.older();
        }
        return found;
    }

    /// Returns the history that remains after a compaction: this one if unchanged, or null if the key is removed. A
    /// tombstone exactly at the compact revision is kept.
    final @Nullable KeyVersion compacted(long revision) {
        var oldest = asOf(revision);
        if (oldest == null) {
            return this;
        }
        var dropOldest = oldest.isTombstone() && oldest.main < revision;
        if (!dropOldest && oldest.older() == null) {
            return this;
        }
        if (dropOldest && oldest == this) {
            return null;
        }
        // The retained revisions, newest first.
        var retained = new KeyVersion[depth() - oldest.depth() + (dropOldest ? 0 : 1)];
        KeyVersion at = this;
        for (var i = 0; i < retained.length && at != null; i++, at = at.older()) {
            retained[i] = at;
        }
        KeyVersion rebuilt = null;
        for (var i = retained.length - 1; i >= 0; i--) {
            rebuilt = retained[i].withOlder(rebuilt);
        }
        return rebuilt;
    }

    private KeyVersion withOlder(@Nullable KeyVersion newOlder) {
        return isTombstone()
                ? tombstone(main, sub(), newOlder)
                : put(main, sub(), createRevision(), version(), isLeased(), bytes, newOlder);
    }

    /// A revision that has an older one, is not the key's first version, or is a tombstone.
    static final class Later extends KeyVersion {
        private final long createRevision;
        private final long version;
        private final @Nullable KeyVersion older;
        private final @Nullable KeyVersion jump;
        private final int depth;

        private Later(
                long main,
                long sub,
                int flags,
                int bytes,
                long createRevision,
                long version,
                @Nullable KeyVersion older) {
            super(main, sub, flags, bytes);
            this.createRevision = createRevision;
            this.version = version;
            this.older = older;
            if (older == null) {
                jump = null;
                depth = 0;
            } else {
                var once = older.jump();
                var twice = once.jump();
                jump = older.depth() - once.depth() == once.depth() - twice.depth() && once != older ? twice : older;
                depth = older.depth() + 1;
            }
        }

        @Override
        long createRevision() {
            return createRevision;
        }

        @Override
        long version() {
            return version;
        }

        @Override
        @Nullable
        KeyVersion older() {
            return older;
        }

        @Override
        KeyVersion jump() {
            return jump == null ? this : jump;
        }

        @Override
        int depth() {
            return depth;
        }
    }
}
