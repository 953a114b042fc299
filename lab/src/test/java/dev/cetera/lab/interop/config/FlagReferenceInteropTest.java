package dev.cetera.lab.interop.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// `docs/flags.md` marks exactly those flags and feature gates as "Cetera only" that every etcd release rejects.
/// etcd's `--help` omits some flags, so each one is passed to the program.
@Tag("interop")
@Tag("release")
class FlagReferenceInteropTest {
    private static final Pattern ROW = Pattern.compile("(?m)^\\| `([\\w-]+)` \\|.*");

    /// Ends each command line, so that etcd exits without starting a member.
    private static final String UNKNOWN_FLAG = "-no-such-flag";

    @Test
    void ceteraOnlyMarksExactlyWhatEveryEtcdRejects() throws Exception {
        var releases = Stream.of("3.6", "3.7", "3.5", "3.4", "3.3", "3.2")
                .map(Program::etcd)
                .toList();
        var marked = new ArrayList<String>();
        var rejected = new ArrayList<String>();
        var row = ROW.matcher(Files.readString(Program.repository().resolve("docs/flags.md")));
        while (row.find()) {
            var name = row.group(1);
            if (row.group().contains("Cetera only")) {
                marked.add(name);
            }
            if (!anyDefines(releases, name.startsWith("--") ? name : "--feature-gates=" + name)) {
                rejected.add(name);
            }
        }
        // Only later patches of 3.4 than the installed one have this flag.
        rejected.remove("--next-cluster-version-compatible");
        assertThat(marked).isNotEmpty().containsExactlyElementsOf(rejected);
    }

    /// An error about the flag's value also shows that the flag is defined.
    private static boolean anyDefines(List<Program> releases, String flag) throws IOException, InterruptedException {
        for (var etcd : releases) {
            var process = new ProcessBuilder(
                            etcd.withFlags(flag + "=true", UNKNOWN_FLAG).command())
                    .redirectErrorStream(true)
                    .start();
            var output = new String(process.getInputStream().readAllBytes(), UTF_8);
            assertThat(process.waitFor()).as(output).isNotZero();
            if (output.contains("not defined: " + UNKNOWN_FLAG)
                    || (output.contains("invalid value") && !output.contains("unrecognized feature gate"))) {
                return true;
            }
        }
        return false;
    }
}
