package dev.cetera.lab.released;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/// Reads the files that the released commits wrote.
final class Fixtures {
    private Fixtures() {}

    static InputStream open(String name) {
        return requireNonNull(Fixtures.class.getResourceAsStream(name), name);
    }

    /// Returns the lines of a text file, without comments and blank lines.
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
}
