package dev.cetera.lab.mutation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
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
public final class Mutations {
    /// The area of the mutations that reproduce past etcd bugs.
    public static final String HISTORIC = "historic";

    /// The area of the mutations that run in the simulation of autopilot.
    static final String AUTOPILOT = "autopilot";

    private static final List<String> AREAS = List.of(
            HISTORIC,
            "raft",
            "log",
            "catch-up",
            "bolt",
            "store",
            "index",
            "transfer",
            "lease",
            "watch",
            "node",
            "auth",
            AUTOPILOT);

    private static final String SUFFIX = ".diffs";

    private static final Pattern TRIAL = Pattern.compile("members (\\d+), seeds (\\d+), noticed by: (.+)");

    private Mutations() {}

    /// Returns all mutations, starting with the historic ones.
    public static List<Mutation> all() {
        return AREAS.stream().flatMap(area -> in(area).stream()).toList();
    }

    /// Returns the mutations of one area.
    public static List<Mutation> in(String area) {
        var name = area + SUFFIX;
        try (var in = Mutations.class.getResourceAsStream(name)) {
            return parse(area, new String(Objects.requireNonNull(in, name).readAllBytes(), StandardCharsets.UTF_8));
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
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
        private int line;

        // Current mutation
        private @Nullable String name;
        private final List<String> story = new ArrayList<>();
        private int members;
        private int seeds;
        private @Nullable Pattern noticedBy;
        private final List<Mutation.Edit> edits = new ArrayList<>();

        // Current edit
        private @Nullable String source;
        private final StringBuilder before = new StringBuilder();
        private final StringBuilder after = new StringBuilder();

        Parser(String area) {
            this.area = area;
        }

        List<Mutation> parse(String text) {
            for (var each : text.lines().toList()) {
                line++;
                if (!each.isEmpty()) {
                    parseLine(each);
                }
            }
            endMutation();
            return mutations;
        }

        private void parseLine(String each) {
            var trial = TRIAL.matcher(each);
            if (each.startsWith("# ")) {
                endMutation();
                name = each.substring(2);
            } else if (name == null) {
                throw syntaxError("a mutation begins with '# ' and its name");
            } else if (each.startsWith("--- ")) {
                endEdit();
                source = each.substring(4);
            } else if (each.equals("@@")) {
                endEdit();
            } else if (source != null) {
                parseDiffLine(each);
            } else if (trial.matches()) {
                members = Integer.parseInt(trial.group(1));
                seeds = Integer.parseInt(trial.group(2));
                noticedBy = Pattern.compile(trial.group(3), Pattern.DOTALL);
            } else {
                story.add(each);
            }
        }

        private void parseDiffLine(String each) {
            var content = each.substring(1) + "\n";
            switch (each.charAt(0)) {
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
            if (source == null || before.isEmpty()) {
                throw syntaxError("a diff needs a context or removed line");
            }
            edits.add(new Mutation.Edit(source, before.toString(), after.toString()));
            before.setLength(0);
            after.setLength(0);
        }

        private void endMutation() {
            if (name == null) {
                return;
            }
            endEdit();
            if (noticedBy == null || edits.isEmpty()) {
                throw syntaxError(name + " needs a line 'members M, seeds N, noticed by: X' and a diff");
            }
            mutations.add(new Mutation(name, area, String.join(" ", story), members, seeds, noticedBy, edits));
            name = null;
            story.clear();
            noticedBy = null;
            edits.clear();
            source = null;
        }

        private MutationException syntaxError(String what) {
            return new MutationException(area + SUFFIX + ", line " + line + ": " + what);
        }
    }
}
