package dev.cetera.disk;

import java.util.concurrent.locks.LockSupport;

/// Removes memory mappings that are no longer accessed. Stateless.
///
/// munmap(2) takes time proportional to the mapped pages, and holds the process's address space lock meanwhile. The
/// caller is the last reader of the mapping, which may be serving a request, and any thread that maps or protects
/// memory waits too. A large mapping is therefore removed in steps, on a thread of its own.
final class Unmapper {
    /// Mappings up to this size are removed immediately. A multiple of every page size.
    static final long STEP_BYTES = 32 << 20;

    /// The pause in which waiting threads get the lock.
    private static final long PAUSE_NANOS = 1_000_000;

    private Unmapper() {}

    static void unmap(long address, long length) {
        if (length <= STEP_BYTES) {
            Posix.unmap(address, length);
            return;
        }
        try {
            Thread.ofPlatform().name("unmap").daemon().start(() -> unmapInSteps(address, length));
        } catch (OutOfMemoryError _) {
            Posix.unmap(address, length); // no thread can be started
        }
    }

    private static void unmapInSteps(long address, long length) {
        for (long offset = 0; offset < length; offset += STEP_BYTES) {
            LockSupport.parkNanos(PAUSE_NANOS);
            Posix.unmap(address + offset, Math.min(STEP_BYTES, length - offset));
        }
    }
}
