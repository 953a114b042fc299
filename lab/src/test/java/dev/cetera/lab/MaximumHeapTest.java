package dev.cetera.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// Keeps memory budgets in the heap plan: a budget that is derived from the maximum heap elsewhere is in no sum.
class MaximumHeapTest {
    /// The modules that run in neither a member nor a proxy.
    private static final Set<String> OTHER_PROCESSES = Set.of("ctl", "lab", "testkit");

    private static final Pattern READS_MAXIMUM = Pattern.compile("\\bmaxMemory\\b|MaxHeapSize|new HeapPlan\\("
            + "|CURRENT\\s*\\.heapBytes\\(|(?s:MemoryUsage.*\\bgetMax\\b)");

    @Test
    void onlyHeapPlanReadsTheMaxHeapSize() throws IOException {
        var readers = new ArrayList<String>();
        try (var modules = Files.newDirectoryStream(Path.of(".."), Files::isDirectory)) {
            for (var module : modules) {
                var sources = module.resolve("src/main/java");
                if (!Files.isDirectory(sources)
                        || OTHER_PROCESSES.contains(module.getFileName().toString())) {
                    continue;
                }
                try (var files = Files.walk(sources)) {
                    for (var file : files.filter(Files::isRegularFile).toList()) {
                        if (READS_MAXIMUM.matcher(Files.readString(file)).find()) {
                            readers.add(file.getFileName().toString());
                        }
                    }
                }
            }
        }
        // The startup log and the metrics only report the figure.
        assertThat(readers).containsExactlyInAnyOrder("HeapPlan.java", "Main.java", "ProcessMetrics.java");
    }
}
