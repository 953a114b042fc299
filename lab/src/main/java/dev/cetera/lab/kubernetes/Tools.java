package dev.cetera.lab.kubernetes;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/// The programs of an operator. Thread-safe.
///
/// @param directory the directory for all files of the campaign
/// @param installation the directory that has `bin/cetera` and `bin/ceteractl`
record Tools(Path directory, Path installation) {
    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    /// Returns a program of the installation, with its shipped options.
    Program installed(String name) {
        return new Program(
                name, List.of(installation.resolve("bin").resolve(name).toString()), Map.of("CETERA_BUILD", "never"));
    }

    /// Returns a program of [ReferencePrograms].
    static Program reference(String name, String program) {
        return new Program(
                program, List.of(ReferencePrograms.path(name, program).toString()), Map.of());
    }

    static Program etcdctl() {
        return reference("etcdctl-3.7", "etcdctl").withFlags("--command-timeout=30s", "--dial-timeout=10s");
    }

    /// Runs a command, and returns its standard output.
    ///
    /// @throws IOException if it fails
    String run(Program program, String... arguments) throws IOException, InterruptedException {
        var output = Files.createTempFile(directory, program.name(), ".out");
        var errors = Files.createTempFile(directory, program.name(), ".err");
        var builder = new ProcessBuilder(program.withFlags(arguments).command())
                .redirectOutput(output.toFile())
                .redirectError(errors.toFile());
        builder.environment().putAll(program.environment());
        var process = builder.start();
        try {
            if (!process.waitFor(TIMEOUT) || process.exitValue() != 0) {
                throw new IOException(
                        builder.command() + " failed: " + Files.readString(output) + Files.readString(errors));
            }
            return Files.readString(output);
        } finally {
            process.destroyForcibly();
            Files.delete(output);
            Files.delete(errors);
        }
    }

    /// As [#run], for a command that can print JSON.
    JsonElement json(Program program, String... arguments) throws IOException, InterruptedException {
        return JsonParser.parseString(run(program.withFlags(arguments), "--write-out=json"));
    }

    /// Returns the value at a path of field names and array indexes, such as `0.Status.leader`.
    ///
    /// @throws IOException if there is none, as in an error response
    static JsonElement field(JsonElement json, String path) throws IOException {
        var value = json;
        for (var name : path.split("\\.", -1)) {
            value = value.isJsonArray()
                    ? value.getAsJsonArray().get(Integer.parseInt(name))
                    : value.getAsJsonObject().get(name);
            if (value == null) {
                throw new IOException("no " + path + " in " + json);
            }
        }
        return value;
    }
}
