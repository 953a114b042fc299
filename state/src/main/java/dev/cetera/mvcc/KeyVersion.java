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
    /// Sub revision, shifted past the two flags.
    private final int bits;

    /// Of its key-value as it is stored, so that the length of a list is known without reading it; 0 for a tombstone.
    final int bytes;

    private KeyVersion(long main, long sub, int flags, int bytes) {
        if (sub > Revision.MAX_SUB) {
            throw new IllegalStateException("a transaction with more than " + Revision.MAX_SUB + " changes");
        }
        this.main = main;
        this.bits = (int) sub << 2 | flags;
        this.bytes = bytes;
    }

    /// @param older the newest revision before, null when none is known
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

    /// Puts since the key came to life, this one included.
    long version() {
        return 1;
    }

    @Nullable
    KeyVersion older() {
        return null;
    }

    /// A revision further back than [#older], or as far; itself for the oldest.
    KeyVersion jump() {
        return this;
    }

    /// Number of older revisions.
    int depth() {
        return 0;
    }

    /// The newest revision that is not beyond `revision`, null when all are.
    final @Nullable KeyVersion asOf(long revision) {
        KeyVersion at = this;
        while (at != null && at.main > revision) {
            var far = at.jump();
            at = far != at && far.main > revision ? far : at.older();
        }
        return at;
    }

    /// The oldest revision that is not before `revision`, null when all are.
    final @Nullable KeyVersion since(long revision) {
        KeyVersion found = null;
        KeyVersion next = this;
        while (next != null && next.main >= revision) {
            found = next;
            var far = next.jump();
            next = far != next && far.main >= revision ? far : next.older();
        }
        return found;
    }

    /// What is left of this history after a compaction; itself when that changes nothing, null when the key is
    /// gone. A tombstone at the compacted revision itself stays.
    final @Nullable KeyVersion compacted(long revision) {
        var oldest = asOf(revision);
        if (oldest == null) {
            return this;
        }
        var gone = oldest.isTombstone() && oldest.main < revision;
        if (!gone && oldest.older() == null) {
            return this;
        }
        if (gone && oldest == this) {
            return null;
        }
        // Newest first, down to the oldest that stays.
        var staying = new KeyVersion[depth() - oldest.depth() + (gone ? 0 : 1)];
        KeyVersion at = this;
        for (var i = 0; i < staying.length && at != null; i++, at = at.older()) {
            staying[i] = at;
        }
        KeyVersion rebuilt = null;
        for (var i = staying.length - 1; i >= 0; i--) {
            rebuilt = staying[i].on(rebuilt);
        }
        return rebuilt;
    }

    private KeyVersion on(@Nullable KeyVersion newOlder) {
        return isTombstone()
                ? tombstone(main, sub(), newOlder)
                : put(main, sub(), createRevision(), version(), isLeased(), bytes, newOlder);
    }

    /// A revision that is not the only one of its key, or not the first of its life, or a tombstone.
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
