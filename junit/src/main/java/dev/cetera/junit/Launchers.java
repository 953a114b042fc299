package dev.cetera.junit;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.regex.Pattern;

/// Decides how members run: in this JVM, on another Java runtime, or through an installed Cetera. Immutable.
///
/// @param javaRelease the feature release of this JVM
/// @param root the root of the file system, below which the usual installation directories are searched
record Launchers(int javaRelease, Properties properties, Map<String, String> environment, Path root) {
    private static final int SERVER_RELEASE = 25;
    private static final Pattern VERSION = Pattern.compile("(?m)^JAVA_VERSION=\"(\\d{1,4})");
    private static final List<String> SYSTEM_JDKS = List.of("usr/lib/jvm", "opt", "Library/Java/JavaVirtualMachines");
    private static final List<String> USER_JDKS =
            List.of(".sdkman/candidates/java", ".jdks", ".gradle/jdks", "Library/Java/JavaVirtualMachines");

    /// A member in a test serves few requests, so a quick start matters more than peak throughput.
    private static final List<String> JVM_OPTIONS = List.of(
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-XX:-UsePerfData",
            "-XX:+ExitOnOutOfMemoryError",
            "-Xms32m",
            "-Xmx1g",
            "--enable-native-access=ALL-UNNAMED",
            "-Dio.netty.jfr.enabled=false");

    static Launchers ofThisMachine() {
        return new Launchers(Runtime.version().feature(), System.getProperties(), System.getenv(), Path.of("/"));
    }

    /// Returns the launcher for one cluster.
    ///
    /// @param directory the cluster's directory, into which the server's jars are extracted
    /// @throws IllegalStateException if no suitable JDK or installed Cetera is found
    Server.Launcher select(boolean childProcesses, Path directory) throws IOException {
        var command = command(childProcesses, directory);
        return command.isEmpty()
                ? (name, flags) -> InProcessServer.launch(flags)
                : (name, flags) -> ProcessServer.launch(command, name, flags);
    }

    /// Returns the command that starts a member; empty to run it in this JVM.
    List<String> command(boolean childProcesses, Path directory) throws IOException {
        var home = setting("cetera.home");
        if (home.isPresent()) {
            var program = home.get().resolve("bin/cetera");
            if (!isExecutableFile(program)) {
                throw new IllegalStateException(
                        "cetera.home or CETERA_HOME is " + home.get() + ", which has no executable bin/cetera");
            }
            return List.of(program.toString());
        }
        var javaHome = setting("cetera.java.home");
        if (javaHome.isPresent()) {
            if (!canRunServer(javaHome.get())) {
                throw new IllegalStateException("cetera.java.home or CETERA_JAVA_HOME is " + javaHome.get()
                        + ", which is not a JDK " + SERVER_RELEASE + " or later");
            }
            return javaCommand(javaHome.get(), directory);
        }
        if (javaRelease >= SERVER_RELEASE && !childProcesses) {
            return List.of();
        }
        for (var candidate : javaHomes()) {
            if (canRunServer(candidate)) {
                return javaCommand(candidate, directory);
            }
        }
        var installed = findOnPath("cetera");
        installed.add(root.resolve("usr/bin/cetera"));
        return installed.stream()
                .filter(Launchers::isExecutableFile)
                .findFirst()
                .map(program -> List.of(program.toString()))
                .orElseThrow(this::notFoundError);
    }

    private IllegalStateException notFoundError() {
        return new IllegalStateException("Cetera's server needs Java " + SERVER_RELEASE + ", this is Java "
                + javaRelease
                + ", and neither a JDK " + SERVER_RELEASE + " nor an installed Cetera was found. Set CETERA_JAVA_HOME"
                + " (or -Dcetera.java.home) to a JDK " + SERVER_RELEASE + ", or CETERA_HOME (or -Dcetera.home) to the"
                + " directory that contains bin/cetera. Searched: JAVA_HOME, PATH, /" + String.join(", /", SYSTEM_JDKS)
                + ", ~/" + String.join(", ~/", USER_JDKS) + ", /usr/bin/cetera.");
    }

    /// Returns a system property, or else the corresponding environment variable.
    private Optional<Path> setting(String property) {
        var variable = property.toUpperCase(Locale.ROOT).replace('.', '_');
        var value = properties.getProperty(property, environment.getOrDefault(variable, ""));
        return value.isEmpty() ? Optional.empty() : Optional.of(Path.of(value).toAbsolutePath());
    }

    private List<Path> javaHomes() throws IOException {
        var homes = new ArrayList<Path>();
        setting("java.home").ifPresent(homes::add);
        Optional.ofNullable(environment.get("JAVA_HOME")).map(Path::of).ifPresent(homes::add);
        for (var java : findOnPath("java")) {
            homes.add(java.toRealPath().resolveSibling("..").normalize());
        }
        var parents = new ArrayList<>(SYSTEM_JDKS.stream().map(root::resolve).toList());
        setting("user.home").ifPresent(userHome -> USER_JDKS.forEach(name -> parents.add(userHome.resolve(name))));
        for (var parent : parents) {
            if (Files.isDirectory(parent) && Files.isReadable(parent)) {
                try (var children = Files.list(parent)) {
                    children.sorted().forEach(child -> homes.addAll(List.of(child, child.resolve("Contents/Home"))));
                }
            }
        }
        return homes;
    }

    private List<Path> findOnPath(String program) {
        return new ArrayList<>(
                Arrays.stream(environment.getOrDefault("PATH", "").split(File.pathSeparator, -1))
                        .filter(entry -> !entry.isEmpty())
                        .map(entry -> Path.of(entry, program))
                        .filter(Launchers::isExecutableFile)
                        .toList());
    }

    private static boolean isExecutableFile(Path file) {
        return Files.isRegularFile(file) && Files.isExecutable(file);
    }

    /// Returns whether a JDK can run the server. Reads its `release` file, because starting each candidate would be
    /// slow.
    private static boolean canRunServer(Path javaHome) throws IOException {
        var release = javaHome.resolve("release");
        if (!isExecutableFile(javaHome.resolve("bin/java")) || !Files.isReadable(release)) {
            return false;
        }
        var version = VERSION.matcher(Files.readString(release, StandardCharsets.ISO_8859_1));
        return version.find() && Integer.parseInt(version.group(1)) >= SERVER_RELEASE;
    }

    private static List<String> javaCommand(Path javaHome, Path directory) throws IOException {
        var jars = Files.createDirectory(directory.resolve("lib"));
        ServerJars.extract(jars);
        var command = new ArrayList<>(List.of(javaHome.resolve("bin/java").toString()));
        command.addAll(JVM_OPTIONS);
        // A killed member's temporary files are then removed with the cluster.
        command.add("-Djava.io.tmpdir=" + directory);
        command.addAll(List.of("-cp", jars + File.separator + "*", "dev.cetera.launcher.Main"));
        return command;
    }
}
