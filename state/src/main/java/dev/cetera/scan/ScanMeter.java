package dev.cetera.scan;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Reports the work of the read on the current thread to listeners, which may pause or abort it. Every loop whose
/// length depends on the data calls [#charge], at a point where it holds no lock. Counts, sorts and comparisons thus
/// run in steps without being resumable themselves.
///
/// The unit of work is one visited index entry. A thread without a listener, such as the applier, is never interrupted.
public final class ScanMeter {
    /// The work of searching the index or the backend for one key.
    public static final int LOOKUP = 4;

    /// The work of scanning one block of the index.
    public static final int BLOCK = 32;

    private static final int BYTES_PER_UNIT = 1024;

    private static final ThreadLocal<@Nullable Scope> SCOPE = new ThreadLocal<>();

    @FunctionalInterface
    public interface Listener {
        /// May block, or throw [ScanAbortedException].
        void onWork(int units);
    }

    /// A read that changes nothing, and releases its resources on any exception.
    @FunctionalInterface
    public interface Read<T extends @Nullable Object> {
        T run() throws IOException;
    }

    private record Scope(Listener listener, @Nullable Scope outer) {}

    private ScanMeter() {}

    /// Runs a read with a listener, in addition to those of enclosing calls.
    public static <T extends @Nullable Object> T run(Listener listener, Read<T> read) throws IOException {
        var outer = SCOPE.get();
        SCOPE.set(new Scope(listener, outer));
        try {
            return read.run();
        } finally {
            SCOPE.set(outer);
        }
    }

    public static void charge(int units) {
        for (var scope = SCOPE.get(); scope != null; scope = scope.outer) {
            scope.listener.onWork(units);
        }
    }

    /// Charges for reading a record of this size.
    public static void chargeRecord(int bytes) {
        charge(LOOKUP + bytes / BYTES_PER_UNIT);
    }

    /// Charges for copying this many bytes.
    public static void chargeBytes(int bytes) {
        if (bytes >= BYTES_PER_UNIT) {
            charge(bytes / BYTES_PER_UNIT);
        }
    }
}
