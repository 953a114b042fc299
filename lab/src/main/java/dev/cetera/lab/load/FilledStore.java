package dev.cetera.lab.load;

import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Locale;

/// The data directory of a stopped one-member cluster that holds a [Dataset], from which runs take copies. Immutable.
final class FilledStore {
    static final String QUOTA_FLAG = "--quota-backend-bytes=" + (64L << 30);

    /// The transactions in flight: enough to overlap the server's syncs with its other work.
    private static final int WRITERS = 4;

    private final Path dataDir;
    private final Dataset dataset;

    FilledStore(Path parent, Dataset dataset) {
        var settings = dataset.settings();
        this.dataDir = parent.resolve(settings.keys() + "-keys-of-" + settings.valueSize() + "-bytes");
        this.dataset = dataset;
    }

    Dataset dataset() {
        return dataset;
    }

    boolean exists() {
        return Files.exists(dataDir);
    }

    /// Fills a new member with the first program, at a release that the last one can take over.
    void fill(Member member, List<Program> programs) throws IOException, InterruptedException {
        Program lastProgram = programs.getLast();
        String release = lastProgram.name().equals("cetera")
                ? "latest"
                : lastProgram.version().replaceFirst("\\.\\d+$", "");
        Program firstProgram = programs.getFirst();
        member.start(
                firstProgram.name().equals("cetera")
                        ? firstProgram.withFlags("--initial-cluster-release=" + release)
                        : firstProgram,
                QUOTA_FLAG);
        var progress = System.err;
        long start = System.nanoTime();
        try (var connections = new Connections(List.of(member.endpoint()), 1)) {
            new Fill(dataset, dataset.settings().keys(), connections.channel(0))
                    .run(
                            WRITERS,
                            written -> progress.println(String.format(
                                    Locale.ROOT,
                                    "  %,d keys after %.0f s",
                                    written,
                                    (System.nanoTime() - start) / 1e9)));
        }
        member.terminate();
        Files.createDirectories(dataDir.resolveSibling(""));
        Files.move(member.dataDir(), dataDir);
    }

    /// Copies the directory. The copy is synced, so that its write-back does not disturb a measurement.
    void copyTo(Path target) throws IOException {
        try (var paths = Files.walk(dataDir)) {
            for (Path source : paths.toList()) {
                Path copy = Files.copy(source, target.resolve(dataDir.relativize(source)));
                if (Files.isRegularFile(copy)) {
                    try (var file = FileChannel.open(copy, StandardOpenOption.WRITE)) {
                        file.force(false);
                    }
                }
            }
        }
    }
}
