package dev.cetera.paths;

import dev.cetera.golang.GoStrconv;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/// Refuses to create a path that has kept the quotes, the line end or the blanks of an environment file or a script.
/// It names another place than was meant, in which a member would serve an empty store. A name that is already in use
/// is accepted. Stateless.
public final class NewPaths {
    private record Fault(String description, Pattern pattern) {}

    private static final String QUOTE = "[\"'\u2018\u2019\u201c\u201d]";

    private static final List<Fault> FAULTS = List.of(
            new Fault("quotes", Pattern.compile("^" + QUOTE + "|" + QUOTE + "\\z")),
            new Fault("a carriage return", Pattern.compile("\\r")),
            new Fault("a control character or a byte order mark", Pattern.compile("[\\p{Cntrl}\\uFEFF]")),
            new Fault("a comment", Pattern.compile("\\h#\\h")),
            new Fault("white space at the start or end of a name", Pattern.compile("^\\h|\\h\\z")));

    private NewPaths() {}

    /// Checks a file or directory that is created if it is absent.
    ///
    /// @param setting how the user has given the path, such as `--data-dir`
    /// @throws IOException with a message that names the setting and the fault
    public static void check(String setting, Path path) throws IOException {
        var prefix = path.getRoot();
        for (var name : path) {
            prefix = prefix == null ? name : prefix.resolve(name);
            for (var fault : FAULTS) {
                if (fault.pattern().matcher(name.toString()).find() && !isInUse(prefix)) {
                    throw new IOException(setting + " " + GoStrconv.quote(path.toString()) + " has "
                            + fault.description() + ", so it is not created; correct it where it is set");
                }
            }
        }
    }

    /// Empty directories do not count, because a start script may have passed the same text to `mkdir -p`.
    private static boolean isInUse(Path path) {
        try (var files =
                Files.find(path, Integer.MAX_VALUE, (_, file) -> !file.isDirectory(), FileVisitOption.FOLLOW_LINKS)) {
            return files.findAny().isPresent();
        } catch (NoSuchFileException _) {
            return false;
        } catch (IOException | UncheckedIOException _) {
            return Files.exists(path); // what cannot be listed may hold data
        }
    }
}
