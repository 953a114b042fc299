package dev.cetera.lab.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Fuzzes one target with Jazzer. Each run needs its own JVM, because libFuzzer ends the process and Jazzer's
/// agent cannot be unloaded. Immutable.
///
/// @param entryPoint the class with Jazzer's entry methods, normally [Harness]
/// @param evidenceDir receives the findings, Jazzer's log and the corpus, which a later run resumes
/// @param extraCorpus a directory of further inputs, which is only read
record JazzerRun(
        FuzzTarget target,
        Class<?> entryPoint,
        Path evidenceDir,
        @Nullable Path extraCorpus) {
    /// The time after which one input counts as a hang.
    static final Duration HANG_TIMEOUT = Duration.ofSeconds(30);

    /// The product, and the libraries to which it passes untrusted text.
    private static final List<String> INSTRUMENTED = List.of("dev.cetera.**", "com.google.gson.**", "org.snakeyaml.**");

    /// Generated code, test code and the lab's mutations, whose coverage would only inflate the corpus.
    private static final List<String> NOT_INSTRUMENTED = List.of(
            "dev.cetera.api.**",
            "dev.cetera.lab.fuzz.*",
            "dev.cetera.testkit.**",
            "dev.cetera.disk.Fake*",
            "dev.cetera.metrics.**",
            "dev.cetera.logs.**");

    private static final Pattern PROGRESS = Pattern.compile("(?m)^#(\\d+)\\s+\\w+\\s+cov: (\\d+) ");

    /// Matches the file of a finding: the harness's, or libFuzzer's for a hang, a crash or a sanitizer's
    /// report.
    private static final Pattern FINDING = Pattern.compile("(?m)(?:^" + Harness.FINDING_PREFIX
            + "(.+)|Test unit written to (.+[/\\\\](?:crash|timeout|oom)-\\p{XDigit}+))$");

    /// The outcome of a run.
    ///
    /// @param edges the number of control flow edges covered
    /// @param findings the input file of each finding
    record Result(long executions, long edges, List<Path> findings) {
        String summary() {
            return String.format(
                    Locale.ROOT, "%,d executions, %,d edges covered, %d findings", executions, edges, findings.size());
        }
    }

    Path log() {
        return evidenceDir.resolve("jazzer.log");
    }

    /// Fuzzes for the given time, which excludes the JVM's startup.
    ///
    /// @param seed libFuzzer's random seed, which must be positive
    /// @param options further options of libFuzzer
    /// @throws IOException if Jazzer fails without a finding
    Result run(Duration time, int seed, String... options) throws IOException, InterruptedException {
        var command = jazzerCommand();
        command.add("-max_total_time=" + Math.max(1, time.toSeconds()));
        command.add("-seed=" + seed);
        command.addAll(List.of(options));
        // libFuzzer writes only to the first directory.
        command.add(writeSeeds().toString());
        if (extraCorpus != null) {
            command.add(extraCorpus.toString());
        }
        var process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log().toFile())
                .start();
        var stopOnExit = new Thread(process::destroyForcibly);
        try {
            Runtime.getRuntime().addShutdownHook(stopOnExit);
            return result(process.waitFor());
        } finally {
            process.destroyForcibly();
            Runtime.getRuntime().removeShutdownHook(stopOnExit);
        }
    }

    private List<String> jazzerCommand() {
        return new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx1g",
                "-XX:+UseSerialGC",
                // A finding is identified by its stack trace.
                "-XX:-OmitStackTraceInFastThrow",
                // Jazzer attaches its agent to the running JVM.
                "-XX:+EnableDynamicAgentLoading",
                "-Djdk.attach.allowAttachSelf=true",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-D" + Harness.TARGET_PROPERTY + "=" + target.name(),
                "-D" + Harness.EVIDENCE_PROPERTY + "=" + evidenceDir,
                "-cp",
                System.getProperty("java.class.path"),
                "com.code_intelligence.jazzer.Jazzer",
                "--target_class=" + entryPoint.getName(),
                "--instrumentation_includes=" + String.join(File.pathSeparator, INSTRUMENTED),
                "--instrumentation_excludes=" + String.join(File.pathSeparator, NOT_INSTRUMENTED),
                "--custom_hook_includes=" + String.join(File.pathSeparator, INSTRUMENTED),
                "--custom_hook_excludes=" + String.join(File.pathSeparator, NOT_INSTRUMENTED),
                "--reproducer_path=" + evidenceDir,
                "-artifact_prefix=" + evidenceDir + File.separator,
                "-timeout=" + HANG_TIMEOUT.toSeconds(),
                "-max_len=" + Recipes.maxInputLength(target)));
    }

    /// Writes each seed, and some recipes that mutate it, to the corpus. Returns the corpus directory.
    private Path writeSeeds() throws IOException {
        var corpus = Files.createDirectories(evidenceDir.resolve("corpus"));
        for (int i = 0; i < target.seeds().size(); i++) {
            Files.write(corpus.resolve("seed-" + i), target.seeds().get(i));
            for (int recipe = 0; recipe < 30; recipe++) {
                Files.write(corpus.resolve("seed-" + i + "-recipe-" + recipe), Recipes.recipe(i, recipe));
            }
        }
        return corpus;
    }

    private Result result(int exitCode) throws IOException {
        var output = new String(Files.readAllBytes(log()), UTF_8);
        var findings = FINDING.matcher(output)
                .results()
                .map(match -> Path.of(match.group(match.group(1) != null ? 1 : 2)))
                .distinct()
                .toList();
        var progress = PROGRESS.matcher(output).results().toList();
        if (findings.isEmpty() && (exitCode != 0 || progress.isEmpty())) {
            throw new IOException("Jazzer failed with exit code " + exitCode + "; see " + log());
        }
        return progress.isEmpty()
                ? new Result(0, 0, findings)
                : new Result(
                        Long.parseLong(progress.getLast().group(1)),
                        Long.parseLong(progress.getLast().group(2)),
                        findings);
    }
}
