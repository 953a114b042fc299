package dev.cetera.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// The formatter moves the end of a long `///` line to a line of its own, and does not join that with the next.
final class CommentsTest {
    /// A full line, a short one that ends no sentence, and more text.
    private static final Pattern SPLIT_LINE = Pattern.compile(
            "(?m)^(?=.{101}) */// .*\\n */// +([\\w\\[`].{0,30}[^.:;|\\n])\\n */// +[^@ |\\n-]\\S{0,40}\\s");

    @Test
    void noCommentHasAShortLineInMidSentence() throws IOException {
        assertThat("/// " + "word ".repeat(22) + "\n/// the\n/// end.\n").containsPattern(SPLIT_LINE);
        var shortLines = new ArrayList<String>();
        try (var modules =
                Files.newDirectoryStream(Path.of(".."), module -> Files.isDirectory(module.resolve("src")))) {
            for (var module : modules) {
                try (var files = Files.walk(module.resolve("src"))) {
                    for (var file : files.filter(path -> path.toString().endsWith(".java"))
                            .toList()) {
                        var prose = Files.readString(file).replaceAll("(?s)/// ```.*?/// ```", "");
                        SPLIT_LINE
                                .matcher(prose)
                                .results()
                                .forEach(line -> shortLines.add(file + ": " + line.group(1)));
                    }
                }
            }
        }
        assertThat(shortLines).as("lines to join with the next").isEmpty();
    }
}
