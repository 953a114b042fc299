package dev.cetera.lab.fuzz;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/// The coverage-guided run of one target, loaded by [InstrumentedClasses]. One thread fuzzes; another reports progress
/// and detects an input that takes longer than 30 seconds.
final class FuzzSession implements ToIntFunction<List<String>> {
    private static final long PROGRESS_MILLIS = 5_000;
    static final long HANG_MILLIS = 30_000;

    private volatile byte[] current = {};
    /// When `current` started running. Before the first input, when the session started, since the target first
    /// runs its seeds.
    private volatile long inputStartMillis = now();

    private volatile boolean done;
    private volatile String progress = "";
    private final AtomicInteger bugs = new AtomicInteger();

    /// Fuzzes one target.
    ///
    /// @param arguments the target name, duration in milliseconds, seed, evidence directory and, optionally, corpus
    ///     directory
    /// @return the number of bugs found
    @Override
    public int applyAsInt(List<String> arguments) {
        var name = arguments.getFirst();
        long millis = Long.parseLong(arguments.get(1));
        var evidence = Path.of(arguments.get(3)).resolve(name);
        var thread = Thread.ofPlatform().daemon().name("fuzz-" + name).start(() -> {
            try {
                fuzz(
                        name,
                        millis,
                        Long.parseLong(arguments.get(2)),
                        evidence,
                        arguments.size() > 4 ? Path.of(arguments.get(4)) : null);
            } catch (Throwable thrown) { // usually a target that rejects a valid seed
                saveFinding(name, new FuzzLoop.Found(Finding.thrown(thrown), current), current, evidence);
            } finally {
                done = true;
            }
        });
        monitor(name, thread, evidence);
        return bugs.get();
    }

    private void monitor(String name, Thread thread, Path evidence) {
        long next = now() + PROGRESS_MILLIS;
        while (!done) {
            try {
                thread.join(200);
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
                return;
            }
            if (now() > next) {
                next += PROGRESS_MILLIS;
                System.out.println(name + ": " + progress);
            }
            if (now() - inputStartMillis > HANG_MILLIS) {
                saveFinding(name, new FuzzLoop.Found(Finding.hang(thread), current), current, evidence);
                // The thread cannot be stopped, so abandon this target and its classes.
                return;
            }
        }
        System.out.println(name + ": " + progress);
    }

    private void fuzz(String name, long millis, long seed, Path evidence, @Nullable Path corpus) throws IOException {
        long end = now() + millis;
        Coverage.forget();
        var fuzzLoop =
                new FuzzLoop(Targets.named(name), new Random(seed), Coverage::begin, Coverage::foundMore, this::begin);
        if (corpus != null) {
            try (var files = Files.list(corpus)) {
                for (var file : files.sorted().toList()) {
                    report(name, fuzzLoop, fuzzLoop.take(Files.readAllBytes(file)), evidence);
                }
            }
        }
        while (now() < end) {
            report(name, fuzzLoop, fuzzLoop.step(), evidence);
            progress = "%,d inputs, %,d accepted, pool of %,d, %,d places reached, %d bugs"
                    .formatted(
                            fuzzLoop.inputs(),
                            fuzzLoop.accepted(),
                            fuzzLoop.poolSize(),
                            Coverage.reached(),
                            fuzzLoop.bugs());
        }
    }

    private void begin(byte[] input) {
        current = input;
        inputStartMillis = now();
    }

    private void report(String name, FuzzLoop fuzzLoop, FuzzLoop.@Nullable Found found, Path evidence) {
        if (found != null) {
            saveFinding(name, found, fuzzLoop.minimized(found), evidence);
        }
    }

    /// Reports a bug, then tries to save its input.
    private void saveFinding(String name, FuzzLoop.Found found, byte[] small, Path evidence) {
        bugs.incrementAndGet();
        var kind = found.finding().kind();
        System.out.println("BUG " + name + ": " + kind + " (" + small.length + " bytes)");
        Objects.requireNonNull(found.finding().text())
                .lines()
                .limit(12)
                .forEach(line -> System.out.println("    " + line));
        var file = evidence.resolve(kind.replaceAll("[^A-Za-z0-9.]+", "-"));
        try {
            Files.createDirectories(evidence);
            Files.write(file, small);
            Files.write(file.resolveSibling(file.getFileName() + ".original"), found.input());
            Files.writeString(
                    file.resolveSibling(file.getFileName() + ".txt"),
                    kind + "\n" + found.finding().text());
            System.out.println("  replay: bin/lab fuzz --target " + name + " --replay " + file);
        } catch (IOException failed) {
            System.out.println("  its input can't be kept: " + failed);
        }
    }

    private static long now() {
        return System.nanoTime() / 1_000_000;
    }
}
