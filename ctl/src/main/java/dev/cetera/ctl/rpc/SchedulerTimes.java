package dev.cetera.ctl.rpc;

import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/// Linux's scheduler statistics of this process. Empty on a system without them. Immutable.
///
/// @param threads the times by thread ID
record SchedulerTimes(Map<String, Times> threads) {
    private static final Times ZERO = new Times(0, 0);
    private static final int MAX_FILE_BYTES = 64;

    /// The time of one or more threads.
    ///
    /// @param runningNanos the time on a CPU
    /// @param queuedNanos the time waiting for one, because of other threads or a CPU limit
    record Times(long runningNanos, long queuedNanos) {}

    static SchedulerTimes read() {
        var threads = new HashMap<String, Times>();
        for (var thread : Objects.requireNonNullElse(new File("/proc/self/task").listFiles(), new File[0])) {
            try (var in = new FileInputStream(new File(thread, "schedstat"))) {
                var fields = new String(in.readNBytes(MAX_FILE_BYTES), StandardCharsets.ISO_8859_1).split(" ", -1);
                threads.put(thread.getName(), new Times(Long.parseLong(fields[0]), Long.parseLong(fields[1])));
            } catch (IOException | NumberFormatException _) {
                // The thread has ended, or the kernel keeps no statistics.
            }
        }
        return new SchedulerTimes(threads);
    }

    /// Returns the total increase for the threads that still exist.
    Times since(SchedulerTimes earlier) {
        long runningNanos = 0;
        long queuedNanos = 0;
        for (var thread : threads.entrySet()) {
            var before = earlier.threads.getOrDefault(thread.getKey(), ZERO);
            runningNanos += thread.getValue().runningNanos - before.runningNanos;
            queuedNanos += thread.getValue().queuedNanos - before.queuedNanos;
        }
        return new Times(runningNanos, queuedNanos);
    }
}
