package dev.cetera.lab.load;

import java.util.Map;
import java.util.TreeMap;
import org.HdrHistogram.Histogram;

/// The measurements of one workload on one server.
///
/// @param workload the workload's title, with the number of clients if one was specified
/// @param nanos the duration of the measurement
/// @param latency the latencies in nanoseconds, one sample per operation
/// @param errors the error counts by message
/// @param serverCpuNanos the server's CPU time, or -1 if its process is unknown
/// @param residentBytes the server's resident memory at the end, or -1 if its process is unknown
/// @param peakBytes the server's peak resident memory during the run, or -1 if its process is unknown
record Result(
        String server,
        String workload,
        long nanos,
        Histogram latency,
        Map<String, Long> errors,
        long serverCpuNanos,
        long clientCpuNanos,
        long residentBytes,
        long peakBytes) {

    long operations() {
        return latency.getTotalCount();
    }

    double perSecond() {
        return operations() * 1e9 / nanos;
    }

    double millisAt(double percentile) {
        return latency.getValueAtPercentile(percentile) / 1e6;
    }

    double maxMillis() {
        return latency.getMaxValue() / 1e6;
    }

    /// Returns the server's CPU time per operation, or NaN if it is unknown.
    double serverMicrosPerOperation() {
        return serverCpuNanos < 0 ? Double.NaN : serverCpuNanos / 1e3 / Math.max(1, operations());
    }

    double clientMicrosPerOperation() {
        return clientCpuNanos / 1e3 / Math.max(1, operations());
    }

    long errorCount() {
        return errors.values().stream().mapToLong(Long::longValue).sum();
    }

    /// Merges this result with a later round of the same workload.
    Result merge(Result later) {
        Histogram merged = latency.copy();
        merged.add(later.latency);
        var allErrors = new TreeMap<>(errors);
        later.errors.forEach((error, count) -> allErrors.merge(error, count, Long::sum));
        return new Result(
                server,
                workload,
                nanos + later.nanos,
                merged,
                allErrors,
                serverCpuNanos < 0 ? -1 : serverCpuNanos + later.serverCpuNanos,
                clientCpuNanos + later.clientCpuNanos,
                Math.max(residentBytes, later.residentBytes),
                Math.max(peakBytes, later.peakBytes));
    }
}
