package dev.cetera.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/// Generates `docs/flags.md` from the flag table and checks that the committed page is current.
final class FlagReferenceTest {
    private static final Path PAGE = Path.of("../docs/flags.md");
    private static final String REGENERATE_COMMAND =
            "mvn -pl server -am package -Dtest=FlagReferenceTest -Dsurefire.failIfNoSpecifiedTests=false -Dregenerate";

    @Test
    void flagsPageMatchesTheFlagTable() throws IOException {
        if (Boolean.getBoolean("regenerate")) {
            Files.writeString(PAGE, renderPage());
        }
        assertThat(Files.readString(PAGE))
                .as("regenerate with: %s", REGENERATE_COMMAND)
                .isEqualTo(renderPage());
    }

    private static String renderPage() {
        var out = new StringBuilder("""
                # Flags

                The flags of `bin/cetera`. [Configuration](configuration.md) covers their syntax and precedence, and the
                configuration file. Durations use Go's syntax, such as `500ms` or `1h30m`.

                No etcd release accepts the flags and feature gates marked "Cetera only". Remove them before you
                [go back to etcd](moving.md#move-back-by-hand).
                """);
        var hidden = ServerFlags.GROUPS.getOrDefault("", List.of());
        out.append("\n## General\n");
        appendTable(
                out,
                hidden.stream()
                        .filter(flag -> flag.kind() != FlagSpec.Kind.RETIRED)
                        .toList(),
                false);
        ServerFlags.GROUPS.forEach((title, flags) -> {
            if (!title.isEmpty()) {
                out.append("\n## " + title.substring(0, 1).toUpperCase(Locale.ROOT) + title.substring(1) + "\n");
                if (ServerFlags.REMARKS.containsKey(title)) {
                    out.append('\n').append(ServerFlags.REMARKS.get(title));
                }
                appendTable(out, flags, true);
            }
        });
        out.append(
                "\n## Feature gates\n\n`AllAlpha` sets the gates that are off by default, and `AllBeta` the others.\n");
        out.append("\n| Gate | Default | Description |\n|---|---|---|\n");
        for (var gate : FeatureGate.values()) {
            var ignoredNote = gate.support == FlagSpec.Support.IGNORED ? " Has no effect in this version." : "";
            out.append("| `" + gate.gateName + "` | `" + gate.beta + "` | " + gate.help
                    + (EnumSet.of(
                                            FeatureGate.DIVERGENCE_CHECK,
                                            FeatureGate.FAST_FAILOVER,
                                            FeatureGate.RECOVERY_REVISION_BUMP)
                                    .contains(gate)
                            ? " Cetera only."
                            : "")
                    + ignoredNote + " |\n");
        }
        out.append("\n## Obsolete\n\nThese flags of old etcd releases are ignored with a warning:\n\n");
        hidden.stream()
                .filter(flag -> flag.kind() == FlagSpec.Kind.RETIRED)
                .forEach(flag -> out.append("- `--" + flag.name() + "`\n"));
        return out + """

                ## Regenerating this page

                This page is generated from [the flag table](../server/src/main/java/dev/cetera/config/ServerFlags.java).
                After changing the table, run:

                ```sh
                %s
                ```
                """.formatted(REGENERATE_COMMAND);
    }

    private static void appendTable(StringBuilder out, List<FlagSpec> flags, boolean showVariables) {
        out.append("\n| Flag | Variable | Default | Description |\n|---|---|---|---|\n");
        for (var flag : flags) {
            var cells = List.of(
                    code("--" + flag.name()),
                    showVariables ? code(flag.environmentVariable()) : "",
                    code(ServerFlags.displayedDefault(flag)),
                    description(flag));
            out.append("| ").append(String.join(" | ", cells)).append(" |\n");
        }
    }

    private static String description(FlagSpec flag) {
        var text = flag.help().replaceAll("--[a-z0-9-]+|\\*", "`$0`").replace("|", "\\|");
        if (!flag.choices().isEmpty()) {
            text += flag.choices().stream().map(FlagReferenceTest::code).collect(Collectors.joining(", ", ": ", "."));
        }
        return (ServerFlags.isDeprecated(flag) ? "**Deprecated.** " : "")
                + text
                + (flag.support() == FlagSpec.Support.IGNORED ? " Has no effect in this version." : "")
                + (flag.isSupported() ? "" : " **Not supported by this version.**");
    }

    private static String code(String text) {
        return text.isEmpty() ? "" : "`" + text + "`";
    }
}
