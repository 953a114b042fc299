package dev.cetera.lab.recipes;

/// The measured part of one round.
///
/// @param clientCpuNanos that of the whole process, with its compilers and collector
/// @param serversCpuNanos the sum over all servers
public record Outcome(
        long operations, long nanos, long medianNanos, long p99Nanos, long clientCpuNanos, long serversCpuNanos) {
    static Outcome parse(String line) {
        var fields = line.split(" ", -1);
        return new Outcome(
                Long.parseLong(fields[0]),
                Long.parseLong(fields[1]),
                Long.parseLong(fields[2]),
                Long.parseLong(fields[3]),
                Long.parseLong(fields[4]),
                Long.parseLong(fields[5]));
    }

    String toLine() {
        return operations + " " + nanos + " " + medianNanos + " " + p99Nanos + " " + clientCpuNanos + " "
                + serversCpuNanos;
    }

    public double perSecond() {
        return (double) operations * 1e9 / (double) nanos;
    }
}
