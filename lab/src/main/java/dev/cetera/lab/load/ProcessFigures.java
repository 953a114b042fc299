package dev.cetera.lab.load;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// The CPU and memory use of a process, as reported by Linux.
///
/// @param cpuNanos the user and system CPU time since the process started
/// @param peakBytes the peak resident set size since [#resetPeak]
public record ProcessFigures(long cpuNanos, long residentBytes, long peakBytes) {
    /// Linux reports CPU time at 100 ticks per second (`USER_HZ`), regardless of its internal timer frequency.
    private static final long NANOS_PER_TICK = 10_000_000;

    /// Field indexes in `/proc/PID/stat`, counted after the command name, which ends at the last parenthesis.
    private static final int UTIME = 11;

    private static final int STIME = 12;
    private static final int CUTIME = 13;
    private static final int CSTIME = 14;

    static ProcessFigures of(long pid) throws IOException {
        Path proc = Path.of("/proc", Long.toString(pid));
        long cpuNanos = readCpuNanos(proc, UTIME, STIME);
        long resident = 0;
        long peak = 0;
        for (String line : Files.readAllLines(proc.resolve("status"))) {
            if (line.startsWith("VmRSS:")) {
                resident = kibibytes(line);
            } else if (line.startsWith("VmHWM:")) {
                peak = kibibytes(line);
            }
        }
        return new ProcessFigures(cpuNanos, resident, peak);
    }

    /// Returns the total CPU time of this process's children that have ended.
    public static long endedChildrenCpuNanos() throws IOException {
        return readCpuNanos(Path.of("/proc/self"), CUTIME, CSTIME);
    }

    private static long readCpuNanos(Path proc, int userField, int systemField) throws IOException {
        String stat = Files.readString(proc.resolve("stat"));
        List<String> fields = List.of(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1));
        return (Long.parseLong(fields.get(userField)) + Long.parseLong(fields.get(systemField))) * NANOS_PER_TICK;
    }

    /// Returns the CPU time of a process's live threads, by their names without numeric suffixes.
    public static Map<String, Long> cpuNanosByThread(long pid) throws IOException {
        var times = new HashMap<String, Long>();
        try (var threads = Files.newDirectoryStream(Path.of("/proc", Long.toString(pid), "task"))) {
            for (Path thread : threads) {
                try {
                    var name = Files.readString(thread.resolve("comm")).strip().replaceFirst("[-#\\d]+$", "");
                    var nanos = Files.readString(thread.resolve("schedstat")).split(" ", -1)[0];
                    times.merge(name, Long.parseLong(nanos), Long::sum);
                } catch (IOException e) {
                    if (Files.exists(thread)) {
                        throw e;
                    }
                }
            }
        }
        return times;
    }

    /// Returns the memory that the kernel cannot reclaim without swap: anonymous and shared memory, and page
    /// tables. Unlike the resident set size, it excludes the pages of mapped files.
    public static long unreclaimableBytes(long pid) throws IOException {
        return Files.readAllLines(Path.of("/proc", Long.toString(pid), "status")).stream()
                .filter(line -> Stream.of("RssAnon:", "RssShmem:", "VmPTE:").anyMatch(line::startsWith))
                .mapToLong(ProcessFigures::kibibytes)
                .sum();
    }

    /// Returns the sum over several processes. Their peaks may have occurred at different times.
    public static ProcessFigures ofAll(List<Long> pids) throws IOException {
        var sum = new ProcessFigures(0, 0, 0);
        for (long pid : pids) {
            ProcessFigures process = of(pid);
            sum = new ProcessFigures(
                    sum.cpuNanos + process.cpuNanos,
                    sum.residentBytes + process.residentBytes,
                    sum.peakBytes + process.peakBytes);
        }
        return sum;
    }

    /// Resets the peak resident set size. Has no effect on another user's process, whose peak then covers its whole
    /// lifetime.
    static void resetPeak(long pid) throws IOException {
        Path clearRefs = Path.of("/proc", Long.toString(pid), "clear_refs");
        if (Files.isWritable(clearRefs)) {
            Files.writeString(clearRefs, "5");
        }
    }

    /// Returns the paths of the process's open files. An unlinked file has its last path, followed by " (deleted)".
    static List<String> openFiles(long pid) throws IOException {
        var names = new ArrayList<String>();
        try (var descriptors = Files.newDirectoryStream(Path.of("/proc", Long.toString(pid), "fd"))) {
            for (Path descriptor : descriptors) {
                try {
                    names.add(Files.readSymbolicLink(descriptor).toString());
                } catch (NoSuchFileException _) {
                    // The descriptor was closed after it was listed.
                }
            }
        }
        return names;
    }

    private static long kibibytes(String line) {
        return Long.parseLong(line.replaceAll("\\D+", "")) * 1024;
    }
}
