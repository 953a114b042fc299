package dev.cetera.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// Compares the product with a section of `released-api.txt`, the listing of what programs may rely on. Additions pass.
///
/// Each comparison writes the current lines to `target/released/SECTION.txt`, from where they can be copied into the
/// listing. Stateless.
public final class ReleasedApi {
    private static final String HEADING = "== ";

    private ReleasedApi() {}

    /// Returns the lines of a section, without comments and blank lines.
    public static List<String> section(String name) throws IOException {
        try (var in = requireNonNull(ReleasedApi.class.getResourceAsStream("released-api.txt"))) {
            var lines = new String(in.readAllBytes(), UTF_8)
                    .lines()
                    .dropWhile(line -> !line.equals(HEADING + name))
                    .skip(1)
                    .takeWhile(line -> !line.startsWith(HEADING))
                    .filter(line -> !line.isBlank() && !line.startsWith("#"))
                    .toList();
            assertThat(lines).as(name).isNotEmpty();
            return lines;
        }
    }

    /// Asserts that `current` has every line of a section.
    public static void assertStillPresent(String name, List<String> current) throws IOException {
        write(name, current);
        assertThat(section(name).stream().filter(line -> !current.contains(line)))
                .as("lines that were removed or changed; compare with target/released/%s.txt", name)
                .isEmpty();
    }

    /// Asserts that `current` equals a section.
    public static void assertUnchanged(String name, List<String> current) throws IOException {
        write(name, current);
        assertThat(current).containsExactlyElementsOf(section(name));
    }

    /// Asserts that a listing of [Signatures] breaks no program that was written against a section.
    public static void assertCompatible(String name, List<String> current) throws IOException {
        write(name, current);
        assertThat(Signatures.breakingChanges(section(name), current)).isEmpty();
    }

    /// As [#assertCompatible(String, List)], for these types and all that their signatures name.
    public static void assertCompatible(String name, Class<?>... roots)
            throws IOException, ReflectiveOperationException {
        assertCompatible(
                name, Signatures.of(Stream.of(roots).map(Class::getName).toList(), roots[0].getClassLoader()));
    }

    private static void write(String name, List<String> lines) throws IOException {
        Files.write(Files.createDirectories(Path.of("target", "released")).resolve(name + ".txt"), lines);
    }
}
