package dev.cetera.lab.mutation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Loads the mutations from the diffs in this package's resources. Each mutation has this format:
///
///     # name-of-the-mutation
///     A description of the bug, on any number of lines.
///     members 3, seeds 40, noticed by: a regular expression
///     --- path/of/the/File.java
///      a context line
///     -a removed line
///     +an added line
///
/// A line `@@` starts another hunk in the same file, and `---` starts another file. Blank lines are ignored, so an
/// empty source line is written as a single space.
final class Mutations {
    private static final Path DIRECTORY = Path.of("src/main/resources/dev/cetera/lab/mutation");
    private static final String SUFFIX = ".diffs";

    private static final Pattern TRIAL_LINE = Pattern.compile("members (\\d+), seeds (\\d+), noticed by: (.+)");

    private Mutations() {}

    /// Returns the mutations of all files.
    static List<Mutation> all() throws IOException {
        var mutations = new ArrayList<Mutation>();
        try (var files = Files.list(DIRECTORY)) {
            for (var file : files.sorted().toList()) {
                mutations.addAll(parse(file.getFileName().toString().replace(SUFFIX, ""), Files.readString(file)));
            }
        }
        return mutations;
    }

    /// Parses the mutations of one area.
    ///
    /// @throws MutationException with the line number, if the text is malformed
    static List<Mutation> parse(String area, String text) {
        return new Parser(area).parse(text);
    }

    private static final class Parser {
        private final String area;
        private final List<Mutation> mutations = new ArrayList<>();
        private int lineNumber;

        // Current mutation
        private @Nullable String name;
        private final List<String> description = new ArrayList<>();
        private int members;
        private int maxSeeds;
        private @Nullable Pattern expectedFailure;
        private final List<Mutation.Edit> edits = new ArrayList<>();

        // Current edit
        private @Nullable String sourcePath;
        private final StringBuilder before = new StringBuilder();
        private final StringBuilder after = new StringBuilder();

        Parser(String area) {
            this.area = area;
        }

        List<Mutation> parse(String text) {
            for (var line : text.lines().toList()) {
                lineNumber++;
                if (!line.isEmpty()) {
                    parseLine(line);
                }
            }
            endMutation();
            return mutations;
        }

        private void parseLine(String line) {
            var trialLine = TRIAL_LINE.matcher(line);
            if (line.startsWith("# ")) {
                endMutation();
                name = line.substring(2);
            } else if (name == null) {
                throw syntaxError("a mutation begins with '# ' and its name");
            } else if (line.startsWith("--- ")) {
                endEdit();
                sourcePath = line.substring(4);
            } else if (line.equals("@@")) {
                endEdit();
            } else if (sourcePath != null) {
                parseDiffLine(line);
            } else if (trialLine.matches()) {
                members = Integer.parseInt(trialLine.group(1));
                maxSeeds = Integer.parseInt(trialLine.group(2));
                expectedFailure = Pattern.compile(trialLine.group(3), Pattern.DOTALL);
            } else {
                description.add(line);
            }
        }

        private void parseDiffLine(String line) {
            var content = line.substring(1) + "\n";
            switch (line.charAt(0)) {
                case '-' -> before.append(content);
                case '+' -> after.append(content);
                case ' ' -> {
                    before.append(content);
                    after.append(content);
                }
                default -> throw syntaxError("a line of a diff begins with '-', '+' or ' '");
            }
        }

        private void endEdit() {
            if (before.isEmpty() && after.isEmpty()) {
                return;
            }
            if (sourcePath == null || before.isEmpty()) {
                throw syntaxError("a diff needs a context or removed line");
            }
            edits.add(new Mutation.Edit(sourcePath, before.toString(), after.toString()));
            before.setLength(0);
            after.setLength(0);
        }

        private void endMutation() {
            if (name == null) {
                return;
            }
            endEdit();
            if (expectedFailure == null || edits.isEmpty()) {
                throw syntaxError(name + " needs a line 'members M, seeds N, noticed by: X' and a diff");
            }
            mutations.add(
                    new Mutation(name, area, String.join(" ", description), members, maxSeeds, expectedFailure, edits));
            name = null;
            description.clear();
            expectedFailure = null;
            edits.clear();
            sourcePath = null;
        }

        private MutationException syntaxError(String message) {
            return new MutationException(area + SUFFIX + ", line " + lineNumber + ": " + message);
        }
    }
}
