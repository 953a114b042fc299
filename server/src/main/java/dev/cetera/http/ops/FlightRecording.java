package dev.cetera.http.ops;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Files;
import java.text.ParseException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import jdk.jfr.Configuration;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;

/// Records a profile with the JDK Flight Recorder. It has only listed events, because others hold the process's
/// variables, system properties, arguments, paths, addresses and exception messages. Stateless.
final class FlightRecording {
    /// The only text in these events is the names of threads, classes, methods and parts of the JVM.
    private static final Set<String> EVENTS =
            Stream.of("""
                    ExecutionSample NativeMethodSample CPULoad ThreadCPULoad ThreadContextSwitchRate
                    ContainerCPUUsage ContainerCPUThrottling ContainerMemoryUsage
                    ThreadStart ThreadEnd ThreadSleep ThreadPark JavaThreadStatistics VirtualThreadPinned
                    JavaMonitorEnter JavaMonitorWait SafepointBegin ExecuteVMOperation
                    ObjectAllocationSample ThreadAllocationStatistics DirectBufferStatistics
                    ResidentSetSize PhysicalMemory NativeMemoryUsage NativeMemoryUsageTotal MetaspaceSummary
                    GarbageCollection YoungGarbageCollection OldGarbageCollection SystemGC GCCPUTime
                    GCConfiguration GCHeapConfiguration GCHeapSummary GCHeapMemoryUsage GCReferenceStatistics
                    GCPhasePause GCPhasePauseLevel1 GCPhaseConcurrent PromotionFailed EvacuationFailed
                    Compilation CompilerStatistics Deoptimization CodeCacheStatistics CodeCacheFull
                    ClassLoadingStatistics ExceptionStatistics DataLoss""".split("\\s+", -1)).map(name -> "jdk." + name).collect(Collectors.toUnmodifiableSet());

    private FlightRecording() {}

    /// Blocks for `duration`, and returns the recording's file.
    static ByteString take(Duration duration) throws IOException, ParseException, InterruptedException {
        var settings = new HashMap<>(Configuration.getConfiguration("profile").getSettings());
        settings.keySet().removeIf(key -> !EVENTS.contains(key.substring(0, key.indexOf('#'))));
        var directory = Files.createTempDirectory("cetera-profile");
        var complete = directory.resolve("complete.jfr");
        var filtered = directory.resolve("filtered.jfr");
        try (var recording = new Recording(settings)) {
            recording.start();
            Thread.sleep(duration);
            recording.stop();
            recording.dump(complete);
            // The dump also has the events of every other recording that runs in this JVM.
            try (var file = new RecordingFile(complete)) {
                file.write(
                        filtered, event -> EVENTS.contains(event.getEventType().getName()));
            }
            return ByteString.copyFrom(Files.readAllBytes(filtered));
        } finally {
            Files.deleteIfExists(complete);
            Files.deleteIfExists(filtered);
            Files.delete(directory);
        }
    }
}
