package dev.cetera.ctl.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.ctl.backup.ModelCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FindingsPrinterTest {
    @Test
    void controlCharactersAndShellSyntaxInNamesAreEscaped() {
        var name = "a\u001b[2J\n$(b)'";
        var finding = new Finding(Severity.WARNING, "quota", name, "is full", "# First:\nuse " + Remedies.quote(name));
        assertThat(FindingsPrinter.lines(List.of(finding)))
                .containsExactly(
                        "WARNING  quota (a\\u001b[2J\\u000a$(b)'): is full",
                        "         # First:",
                        "         $ use 'a\\u001b[2J\\u000a$(b)'\\'''");
    }

    @Test
    void aSharedRemedyIsPrintedOnce() {
        var findings = List.of(
                new Finding(Severity.UNSAFE, "alarm-nospace", "a", "is full", "defrag\ndisarm"),
                new Finding(Severity.WARNING, "quota", "b", "is full", "defrag"));

        assertThat(FindingsPrinter.lines(findings))
                .containsExactly(
                        "UNSAFE   alarm-nospace (a): is full",
                        "         $ defrag",
                        "         $ disarm",
                        "WARNING  quota (b): is full",
                        "         # See the remedy of alarm-nospace above.");
    }

    @Test
    void prefixesEndAtTheSecondSeparatorOrBeforeANumber() {
        var sizes = new PrefixSizes();
        for (var key :
                List.of("/registry/pods/a/b", "/registry/pods/c", "/registry/pods/d", "job7", "job12", "a:b\n:c")) {
            sizes.add(ByteString.copyFromUtf8(key), 1000);
        }

        assertThat(sizes.describe("here"))
                .isEqualTo("the largest prefixes here: \"/registry/pods/\" 3.0 kB, \"job\" 2.0 kB, \"a:b\\n:\" 1.0 kB");
    }

    @Test
    void aBackendsSummarySaysWhenHistoryDominates(@TempDir Path dir) throws IOException {
        var cluster =
                new ModelCluster().txn("a=1", "b=" + "v".repeat(99)).txn("a=2").txn("-b");
        var file = Files.write(dir.resolve("db"), cluster.backendBytes(3, 0));
        assertThat(PrefixSizes.ofBackend(file, dir).summary()).startsWith("; the largest prefixes with their history");
        Files.write(file, cluster.backendBytes(4, 0));
        assertThat(PrefixSizes.ofBackend(file, dir).summary())
                .startsWith("; history dominates: live keys are only 2 B of 105 B; the largest");
    }

    @Test
    void theManualListsEveryCheck() throws IOException {
        var rows =
                Pattern.compile("(?m)^\\| `([a-z0-9-]+)` \\|").matcher(Files.readString(Path.of("../docs/doctor.md")));
        assertThat(rows.results().map(row -> row.group(1)))
                .containsExactlyInAnyOrderElementsOf(
                        Stream.of(Check.values()).map(Check::id).toList());
    }
}
