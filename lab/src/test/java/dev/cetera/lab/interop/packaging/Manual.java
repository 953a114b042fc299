package dev.cetera.lab.interop.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Runs the manual's commands for the move from etcd in a [Sandbox], as they are printed. Only their first line, which
/// the operator must fill in, is replaced. Confined to the test's thread.
record Manual(Sandbox sandbox) {
    private static final Pattern BLOCK = Pattern.compile("(?ms)^```sh\\n(.*?)^```");
    private static final String MOVE = "## Replace etcd's service";
    private static final String CHECK = "## Check each member";

    /// An interactive shell of root, which continues after an error.
    private static final String SHELL = "set +eu +o pipefail; sudo() { \"$@\"; }\n";

    /// What the operator notes before the move.
    record Noted(long revision, int members) {}

    Noted note() throws IOException, InterruptedException {
        var lines = run(block("upgrading.md", CHECK, 0)).lines().toList();
        return new Noted(Long.parseLong(lines.getFirst().replaceAll("\\D", "")), Integer.parseInt(lines.getLast()));
    }

    /// Returns whether the member at the default endpoint passes the check.
    boolean passesCheck(Noted noted) throws IOException, InterruptedException {
        var values = "revision=" + noted.revision() + " members=" + noted.members();
        return run(fillIn(block("upgrading.md", CHECK, 1), values)).endsWith("passed");
    }

    /// Installs the drop-in and restarts the service. Returns the last line of the output, which names the program.
    String move(String program) throws IOException, InterruptedException {
        return lastLine(run(fillIn(block("install.md", MOVE, 0), "program=" + program)));
    }

    /// Runs the commands for the return to Debian's etcd, and returns the last line as [#move] does.
    String goBack(String dataDir) throws IOException, InterruptedException {
        return lastLine(run(fillIn(block("install.md", MOVE, 1), "data_dir=" + dataDir + " release=3.4")));
    }

    /// Runs only the command that names the program.
    String runningProgram() throws IOException, InterruptedException {
        return run(lastLine(block("install.md", MOVE, 0)));
    }

    private String run(String commands) throws IOException, InterruptedException {
        return sandbox.run(SHELL + commands + "\ntrue");
    }

    private static String lastLine(String text) {
        return text.substring(text.lastIndexOf('\n') + 1);
    }

    private static String fillIn(String commands, String assignments) {
        assertThat(commands).startsWith(assignments.substring(0, assignments.indexOf('=') + 1));
        return commands.replaceFirst(".*", Matcher.quoteReplacement(assignments));
    }

    private static String block(String page, String heading, int index) throws IOException {
        var text = Files.readString(Program.repository().resolve("docs").resolve(page));
        return BLOCK.matcher(text.substring(text.indexOf(heading + "\n")))
                .results()
                .toList()
                .get(index)
                .group(1)
                .strip();
    }
}
