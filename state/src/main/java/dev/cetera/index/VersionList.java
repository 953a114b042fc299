package dev.cetera.index;

import org.jspecify.annotations.Nullable;

/// The revisions of one key in a [MemTable], newest first. Immutable: adding a revision is a single allocation, and
/// every reader keeps a stable list.
///
/// The `jump` pointers form a skew-binary list (Myers 1983), so finding the version at a given revision takes a
/// logarithmic number of steps, however often the key changed.
final class VersionList {
    final KeyVersion version;
    final @Nullable VersionList older;

    /// The sum of [KeyVersion#liveKeyDelta] over this list.
    final int delta;

    private final @Nullable VersionList jump;
    private final int depth;

    VersionList(KeyVersion version, @Nullable VersionList older) {
        this.version = version;
        this.older = older;
        if (older == null) {
            delta = version.liveKeyDelta();
            jump = null;
            depth = 0;
        } else {
            var firstJump = older.jump == null ? older : older.jump;
            var secondJump = firstJump.jump == null ? firstJump : firstJump.jump;
            delta = older.delta + version.liveKeyDelta();
            jump = older.depth - firstJump.depth == firstJump.depth - secondJump.depth ? secondJump : older;
            depth = older.depth + 1;
        }
    }

    /// Returns the part of the list that starts with the newest version at or before a revision, or null.
    @Nullable
    VersionList floor(long main, int sub) {
        var node = this;
        while (node != null && node.isAfter(main, sub)) {
            node = node.jump != null && node.jump.isAfter(main, sub) ? node.jump : node.older;
        }
        return node;
    }

    private boolean isAfter(long main, int sub) {
        return version.isAfter(main, sub);
    }
}
