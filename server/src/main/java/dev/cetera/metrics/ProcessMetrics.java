package dev.cetera.metrics;

import com.sun.management.UnixOperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Metrics of the process and the JVM. Values that only Linux provides are NaN elsewhere.
final class ProcessMetrics {
    private static final Path STATUS = Path.of("/proc/self/status");
    private static final Path LIMITS = Path.of("/proc/self/limits");
    private static final Path NETSTAT = Path.of("/proc/self/net/netstat");

    private ProcessMetrics() {}

    static void register(Registry registry) {
        registerGoEquivalents(registry);
        registry.registerScrapes();
        var runtime = ManagementFactory.getRuntimeMXBean();
        var heap = ManagementFactory.getMemoryMXBean();
        var threads = ManagementFactory.getThreadMXBean();
        registry.gauge("process_start_time_seconds", "When the process started, in seconds since the epoch.")
                .set(runtime.getStartTime() / 1000.0);
        registry.gauge("process_resident_memory_bytes", "Resident memory.").bind(() -> statusBytes("VmRSS"));
        registry.gauge("process_virtual_memory_bytes", "Virtual memory.").bind(() -> statusBytes("VmSize"));
        registry.gauge("process_virtual_memory_max_bytes", "Limit of virtual memory.")
                .bind(() -> addressSpaceLimit(read(LIMITS)));
        registry.counter(
                "process_network_receive_bytes_total",
                "Bytes received in the process's network namespace.",
                () -> ipCounter("InOctets", read(NETSTAT)));
        registry.counter(
                "process_network_transmit_bytes_total",
                "Bytes sent in the process's network namespace.",
                () -> ipCounter("OutOctets", read(NETSTAT)));
        if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
            registry.counter("process_cpu_seconds_total", "CPU time used.", () -> system.getProcessCpuTime() / 1e9);
            for (var name : new String[] {"process_open_fds", "os_fd_used"}) {
                registry.gauge(name, "Open file descriptors.").bind(system::getOpenFileDescriptorCount);
            }
            for (var name : new String[] {"process_max_fds", "os_fd_limit"}) {
                registry.gauge(name, "Limit of open file descriptors.").bind(system::getMaxFileDescriptorCount);
            }
        }
        registry.gauge("jvm_memory_used_bytes", "Memory of the JVM in use.", "area", "heap")
                .bind(() -> heap.getHeapMemoryUsage().getUsed());
        registry.gauge("jvm_memory_used_bytes", "Memory of the JVM in use.", "area", "nonheap")
                .bind(() -> heap.getNonHeapMemoryUsage().getUsed());
        registry.gauge("jvm_memory_max_bytes", "Most memory the JVM may use.", "area", "heap")
                .bind(() -> heap.getHeapMemoryUsage().getMax());
        registry.gauge("jvm_threads_current", "Platform threads.").bind(threads::getThreadCount);
        for (var collector : ManagementFactory.getGarbageCollectorMXBeans()) {
            var name = collector.getName();
            registry.counter("jvm_gc_collections_total", "Collections.", collector::getCollectionCount, "gc", name);
            registry.counter(
                    "jvm_gc_collection_seconds_total",
                    "Time in collections.",
                    () -> collector.getCollectionTime() / 1000.0,
                    "gc",
                    name);
        }
    }

    /// Registers the Go runtime metrics that dashboards query, where the JVM has an equivalent.
    private static void registerGoEquivalents(Registry registry) {
        var memory = ManagementFactory.getMemoryMXBean();
        var threads = ManagementFactory.getThreadMXBean();
        registry.gauge("go_info", "The runtime, as a label.", "version", "java" + Runtime.version())
                .set(1);
        registry.gauge("go_goroutines", "Platform threads.").bind(threads::getThreadCount);
        registry.gauge("go_threads", "Platform threads.").bind(threads::getThreadCount);
        registry.gauge("go_sched_gomaxprocs_threads", "Processors that the JVM may use.")
                .bind(Runtime.getRuntime()::availableProcessors);
        registry.gauge("go_gc_gomemlimit_bytes", "Maximum size of the heap.").bind(Runtime.getRuntime()::maxMemory);
        for (var name : List.of("alloc_bytes", "heap_alloc_bytes", "heap_inuse_bytes")) {
            registry.gauge("go_memstats_" + name, "Heap in use.")
                    .bind(() -> memory.getHeapMemoryUsage().getUsed());
        }
        registry.gauge("go_memstats_heap_sys_bytes", "Heap taken from the system.")
                .bind(() -> memory.getHeapMemoryUsage().getCommitted());
        registry.gauge("go_memstats_heap_idle_bytes", "Heap taken from the system and not in use.")
                .bind(() -> {
                    var heap = memory.getHeapMemoryUsage();
                    return heap.getCommitted() - heap.getUsed();
                });
        registry.gauge("go_memstats_sys_bytes", "Memory that the JVM has taken from the system.")
                .bind(() -> memory.getHeapMemoryUsage().getCommitted()
                        + memory.getNonHeapMemoryUsage().getCommitted());
        if (threads instanceof com.sun.management.ThreadMXBean allocationBean) {
            registry.counter(
                    "go_memstats_alloc_bytes_total",
                    "Bytes allocated since the start.",
                    allocationBean::getTotalThreadAllocatedBytes);
        }
        var collectors = ManagementFactory.getGarbageCollectorMXBeans();
        registry.summary(
                "go_gc_duration_seconds",
                "Collections of garbage.",
                () -> collectors.stream()
                                .mapToLong(collector -> collector.getCollectionTime())
                                .sum()
                        / 1000.0,
                () -> collectors.stream()
                        .mapToLong(collector -> collector.getCollectionCount())
                        .sum());
    }

    private static double statusBytes(String name) {
        return parseStatusBytes(name, read(STATUS));
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            return "";
        }
    }

    /// Returns the soft limit from `/proc/self/limits`. No limit is 2^64, as in Go's client library.
    static double addressSpaceLimit(String limits) {
        return limits.lines()
                .filter(line -> line.startsWith("Max address space"))
                .map(line -> line.split(" +", -1)[3])
                .mapToDouble(limit -> limit.equals("unlimited") ? 0x1p64 : Double.parseDouble(limit))
                .findFirst()
                .orElse(Double.NaN);
    }

    /// Returns an IP counter from `/proc/self/net/netstat`, which has a line of names and then a line of values.
    static double ipCounter(String name, String netstat) {
        var rows = netstat.lines()
                .filter(line -> line.startsWith("IpExt:"))
                .map(line -> List.of(line.split(" ", -1)))
                .toList();
        int column = rows.size() == 2 ? rows.getFirst().indexOf(name) : -1;
        return column < 0 || column >= rows.getLast().size()
                ? Double.NaN
                : Double.parseDouble(rows.getLast().get(column));
    }

    /// Returns a size from `/proc/self/status`, in bytes. That file reports kilobytes and not pages, whose size
    /// depends on the kernel.
    static double parseStatusBytes(String name, String status) {
        return status.lines()
                .filter(line -> line.startsWith(name + ":"))
                .mapToDouble(line -> 1024.0 * Long.parseLong(line.replaceAll("\\D", "")))
                .findFirst()
                .orElse(Double.NaN);
    }
}
