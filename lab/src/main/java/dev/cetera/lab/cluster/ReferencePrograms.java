package dev.cetera.lab.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// Locates the real programs that `bin/reference` installs: etcd's releases, its tools and Kubernetes.
///
/// A missing program is installed on first use, which can take minutes. `bin/test --interop` therefore installs all of
/// them before the tests start. Thread-safe.
public final class ReferencePrograms {
    private static final Map<String, Path> DIRECTORIES = new ConcurrentHashMap<>();

    private ReferencePrograms() {}

    /// Returns the path of a program.
    ///
    /// @param name a name that `bin/reference` knows, such as `etcdctl-3.7`
    /// @param program one of the programs installed under that name, such as `etcdutl`
    /// @throws IllegalStateException if the installation fails; the reason is on standard error
    public static Path path(String name, String program) {
        return DIRECTORIES.computeIfAbsent(name, ReferencePrograms::install).resolve(program);
    }

    private static Path install(String name) {
        String script = Program.repository().resolve("bin/reference").toString();
        try {
            Process process = new ProcessBuilder(script, name)
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            String directory;
            try (var out = process.getInputStream()) {
                directory = new String(out.readAllBytes(), StandardCharsets.UTF_8).strip();
            }
            int exitCode = process.onExit().join().exitValue();
            if (exitCode != 0) {
                throw new IllegalStateException("bin/reference " + name + " ended with exit code " + exitCode);
            }
            return Path.of(directory);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
