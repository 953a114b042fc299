package dev.cetera.lab.load;

import dev.cetera.lab.cluster.Directories;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.stats.Figures;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;

/// The phase `takeover` of [Footprint]. The successor fills a directory, the predecessor starts on a copy of it and
/// stops, and the successor starts on what that has left. Both starts are measured. Confined to one thread.
record TakeoverRun(Dataset dataset, Program successor, Program predecessor, Figures figures) {
    private static final String TITLE = "first start on etcd's directory, s";

    void run(ServerOptions servers) throws IOException, InterruptedException {
        Path temporary = Files.createTempDirectory(servers.dir(), "cetera-lab-");
        Path filled = temporary.resolve("filled");
        try {
            servers.withNewCluster(1, cluster -> fill(cluster.member(0), filled));
            servers.withNewCluster(1, cluster -> {
                var member = cluster.member(0);
                copy(filled, member.dataDir());
                measureStart(member, predecessor);
                measureStart(member, successor);
            });
        } finally {
            Directories.delete(temporary);
        }
    }

    /// Fills a new member at a release that the predecessor can open, and moves its directory to `target`.
    private void fill(Member member, Path target) throws IOException, InterruptedException {
        String release = predecessor.name().equals("cetera")
                ? "latest"
                : predecessor.version().replaceFirst("\\.\\d+$", "");
        member.start(
                successor.name().equals("cetera")
                        ? successor.withFlags("--initial-cluster-release=" + release)
                        : successor,
                FootprintRun.QUOTA_FLAG);
        FootprintRun.writeKeys(member, dataset, line -> println(successor, line));
        member.terminate();
        Files.move(member.dataDir(), target);
    }

    /// Copies a directory. The copy is synced, so that its write-back does not disturb a measurement.
    private static void copy(Path directory, Path target) throws IOException {
        try (var paths = Files.walk(directory)) {
            for (Path source : paths.toList()) {
                Path copy = Files.copy(source, target.resolve(directory.relativize(source)));
                if (Files.isRegularFile(copy)) {
                    try (var file = FileChannel.open(copy, StandardOpenOption.WRITE)) {
                        file.force(false);
                    }
                }
            }
        }
    }

    private void measureStart(Member member, Program program) throws IOException, InterruptedException {
        double seconds = FootprintRun.startWithKeys(member, program, dataset);
        figures.add(TITLE, program.name(), seconds);
        println(program, String.format(Locale.ROOT, "%s: %.2f", TITLE, seconds));
        member.terminate();
    }

    private static void println(Program program, String line) {
        var progress = System.err;
        progress.println("  " + program.name() + " " + line);
    }
}
