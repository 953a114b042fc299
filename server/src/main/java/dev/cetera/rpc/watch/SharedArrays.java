package dev.cetera.rpc.watch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.Arrays;
import java.util.Objects;
import java.util.TreeMap;

/// Keeps one copy of equal arrays while any is in use. Each watcher that catches up reads its own copy of a value from
/// the store. The arrays must not be modified. Thread-safe.
final class SharedArrays {
    private static final class Copy {
        final byte[] array;
        int users;

        Copy(byte[] array) {
            this.array = array;
        }
    }

    /// Unlike a hash, a comparison ends at the first difference, and at once for the same array.
    @GuardedBy("this")
    private final TreeMap<byte[], Copy> copies = new TreeMap<>(Arrays::compare);

    /// Returns an equal array, which the caller must [#release].
    synchronized byte[] retain(byte[] array) {
        var copy = copies.computeIfAbsent(array, Copy::new);
        copy.users++;
        return copy.array;
    }

    synchronized void release(byte[] array) {
        if (--Objects.requireNonNull(copies.get(array)).users == 0) {
            copies.remove(array);
        }
    }
}
