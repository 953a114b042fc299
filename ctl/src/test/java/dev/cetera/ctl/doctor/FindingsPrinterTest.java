package dev.cetera.ctl.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class FindingsPrinterTest {
    @Test
    void namesStayText() {
        var name = "a\u001b[2J\n$(b)'";
        var finding = new Finding(Severity.WARNING, "quota", name, "is full", "# First:\nuse " + Remedies.quote(name));
        assertThat(FindingsPrinter.lines(List.of(finding)))
                .containsExactly(
                        "WARNING  quota (a\\u001b[2J\\u000a$(b)'): is full",
                        "         # First:",
                        "         $ use 'a\\u001b[2J\\u000a$(b)'\\'''");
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
