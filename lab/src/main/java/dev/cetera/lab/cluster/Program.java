package dev.cetera.lab.cluster;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// A server program that accepts etcd's flags.
///
/// @param command the command line, to which flags are appended
/// @param environment variables set in addition to the inherited ones
public record Program(String name, List<String> command, Map<String, String> environment) {
    private static final Pattern VERSION = Pattern.compile("etcd Version: (\\d+\\.\\d+\\.\\d+)");
    private static final String RELEASE_VARIABLE = "ETCD_INITIAL_CLUSTER_RELEASE";
    private static final Pattern RELEASE = Pattern.compile("etcd-(\\d+\\.\\d+)");

    /// Whether the AOT training runs have been done. Guarded by the class monitor.
    private static boolean aotTrained;

    public Program {
        command = List.copyOf(command);
        environment = Map.copyOf(environment);
    }

    /// Returns this repository's `bin/cetera`, which rebuilds first if the sources have changed.
    public static Program cetera() {
        return new Program("cetera", List.of(repository().resolve("bin/cetera").toString()), Map.of());
    }

    /// Returns the `etcd` on the `PATH`, which is Debian's 3.4.
    public static Program etcd() {
        return new Program("etcd", List.of("etcd"), Map.of());
    }

    /// Returns the Go etcd of a minor release, "3.2" to "3.7". See [ReferencePrograms].
    public static Program etcd(String release) {
        String name = "etcd-" + release;
        return new Program(name, List.of(ReferencePrograms.path(name, "etcd").toString()), Map.of());
    }

    /// Returns a Java program that runs on the lab's JDK, with a heap of 1 GiB and no tuning.
    public static Program java(String classPath, String mainClass) {
        var command = List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx1g",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-cp",
                classPath,
                mainClass);
        return new Program(mainClass, command, Map.of());
    }

    /// Resolves "cetera", "etcd", a release such as "etcd-3.6", or the path of a program that accepts etcd's flags.
    public static Program named(String name) {
        return switch (name) {
            case "cetera" -> cetera();
            case "etcd" -> etcd();
            default -> {
                var release = RELEASE.matcher(name);
                yield release.matches() ? etcd(release.group(1)) : new Program(name, List.of(name), Map.of());
            }
        };
    }

    /// As [#asShipped], for a member that serves few requests and lives for seconds. It starts with less CPU time:
    /// it uses the serial collector and a later C1, and neither C2, the cached profiles nor cache verification.
    public static Program underTest() {
        trainAotOnce();
        return underTestWithoutTraining();
    }

    /// As [#underTest()], but uses the AOT caches only if they exist. Training takes longer than a few starts save.
    public static Program underTestWithoutTraining() {
        return localBuild().savingCpu();
    }

    /// Returns a copy with the options that [#underTest()] describes. Go etcd ignores them.
    public Program savingCpu() {
        String userOptions = Objects.requireNonNullElse(System.getenv("CETERA_JAVA_OPTS"), "");
        String testOptions = "-XX:TieredStopAtLevel=1 -XX:+UnlockDiagnosticVMOptions -XX:-AOTReplayTraining"
                + " -XX:+UseSerialGC -XX:Tier3InvocationThreshold=1000 -XX:Tier3MinInvocationThreshold=500";
        return withEnvironment(Map.of("CETERA_JAVA_OPTS", testOptions + " -XX:-VerifySharedSpaces " + userOptions));
    }

    /// As [#named], for a test: `cetera` is [#underTest()], which never starts a build.
    public static Program underTest(String name) {
        return name.equals("cetera") ? underTest() : named(name);
    }

    /// Returns the program under test: `bin/cetera` as built by the running Maven build, or the program
    /// [named][#named] by the system property `cetera.server`. The first call after a build creates the AOT caches,
    /// which can take a minute. A new cluster has release 3.3, which has the v2 API and fits beside every etcd,
    /// unless the test selects another or [the default][#withDefaultRelease].
    public static Program asShipped() {
        trainAotOnce();
        return localBuild();
    }

    private static Program localBuild() {
        Program program = named(System.getProperty("cetera.server", "cetera"));
        // A nested build would overwrite the jars that this process is running from.
        return new Program(program.name(), program.command(), Map.of("CETERA_BUILD", "never", RELEASE_VARIABLE, "3.3"));
    }

    /// Returns a copy that names no release, as users start it.
    public Program withDefaultRelease() {
        var variables = new HashMap<>(environment);
        variables.remove(RELEASE_VARIABLE);
        return new Program(name, command, variables);
    }

    private static synchronized void trainAotOnce() {
        if (aotTrained) {
            return;
        }
        var builder = new ProcessBuilder("bash", "-c", ". bin/lib.sh && find_jdk && rehearse_all")
                .directory(repository().toFile());
        builder.environment().remove("CETERA_BUILD");
        runForOutput(builder);
        aotTrained = true;
    }

    /// Runs a process to completion and returns its output.
    private static String runForOutput(ProcessBuilder builder) {
        try (var out = builder.redirectErrorStream(true).start().getInputStream()) {
            return new String(out.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns Go etcd versions other than the one on the `PATH`: the `etcd` in each directory of the
    /// colon-separated `CETERA_ETCD_BINARIES`, or the reference programs for 3.2 and 3.3 if that variable is unset.
    public static List<Program> otherEtcdVersions() {
        String folders = System.getenv("CETERA_ETCD_BINARIES");
        if (folders == null) {
            return List.of(etcd("3.2"), etcd("3.3"));
        }
        var programs = new ArrayList<Program>();
        for (String folder : folders.split(File.pathSeparator, -1)) {
            if (!folder.isBlank()) {
                Path binary = Path.of(folder).resolve("etcd");
                if (!Files.isExecutable(binary)) {
                    throw new IllegalArgumentException(
                            "CETERA_ETCD_BINARIES=" + folders + ": expected a program " + binary);
                }
                Program program = named(binary.toString());
                programs.add(new Program("etcd-" + program.version(), program.command(), Map.of()));
            }
        }
        return List.copyOf(programs);
    }

    /// Returns the x.y.z version that `--version` prints.
    public String version() {
        var versionCommand = new ArrayList<>(command);
        versionCommand.add("--version");
        var builder = new ProcessBuilder(versionCommand);
        builder.environment().putAll(environment);
        String output = runForOutput(builder);
        var version = VERSION.matcher(output);
        if (!version.find()) {
            throw new IllegalStateException(name + " --version printed: " + output);
        }
        return version.group(1);
    }

    /// Returns a copy with additional environment variables.
    public Program withEnvironment(Map<String, String> variables) {
        var merged = new HashMap<>(environment);
        merged.putAll(variables);
        return new Program(name, command, merged);
    }

    /// Returns a copy with a maximum heap such as `512m`, or this program for null. Go etcd ignores the setting.
    public Program withHeap(@Nullable String heap) {
        String variable = "CETERA_JAVA_OPTS";
        String options = environment.getOrDefault(variable, Objects.requireNonNullElse(System.getenv(variable), ""));
        return heap == null ? this : withEnvironment(Map.of(variable, options + " -Xmx" + heap));
    }

    /// Returns a copy that passes additional flags at every start.
    public Program withFlags(String... flags) {
        var extendedCommand = new ArrayList<>(command);
        extendedCommand.addAll(List.of(flags));
        return new Program(name, extendedCommand, environment);
    }

    /// Returns the directory that contains `bin/cetera`. The search goes upward from `cetera.root`, which `bin/lab`
    /// sets, or from the working directory.
    public static Path repository() {
        Path start = Path.of(System.getProperty("cetera.root", "")).toAbsolutePath();
        for (Path dir = start; dir != null; dir = dir.getParent()) {
            if (Files.isExecutable(dir.resolve("bin/cetera"))) {
                return dir;
            }
        }
        throw new IllegalStateException("no bin/cetera in " + start + " or above");
    }
}
