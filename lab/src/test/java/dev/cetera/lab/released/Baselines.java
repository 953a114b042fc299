package dev.cetera.lab.released;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Reads the committed baselines and writes the current listings.
final class Baselines {
    private Baselines() {}

    static InputStream open(String name) {
        return requireNonNull(Baselines.class.getResourceAsStream(name), name);
    }

    /// Returns the lines of a baseline, without comments and blank lines.
    static List<String> read(String name) throws IOException {
        try (var in = open(name)) {
            var lines = new String(in.readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> !line.isBlank() && !line.startsWith("#"))
                    .toList();
            assertThat(lines).as(name).isNotEmpty();
            return lines;
        }
    }

    /// Writes a listing to `target/released`, from where new lines can be copied into the baseline.
    static void writeListing(String name, List<String> lines) throws IOException {
        Files.write(Files.createDirectories(Path.of("target", "released")).resolve(name), lines);
    }

    static void assertStillPresent(String name, List<String> current) throws IOException {
        writeListing(name, current);
        assertThat(read(name).stream().filter(line -> !current.contains(line)))
                .as("lines of %s that were removed or changed; compare with target/released/%s", name, name)
                .isEmpty();
    }
}
