package dev.cetera.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.ctl.command.Commands;
import dev.cetera.ctl.line.Completion;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CompletionTest {
    private final Completion completion = new Completion(Commands.ROOT);

    /// Returns bash's completions for the last word of a line that is already split into words.
    private String bashCompletions(String... words) throws IOException {
        var quoted = Stream.of(words).map(word -> "'" + word + "'").collect(Collectors.joining(" "));
        var bash = new ProcessBuilder("bash", "--norc", "-s")
                .redirectErrorStream(true)
                .start();
        try (var in = bash.outputWriter(StandardCharsets.UTF_8)) {
            in.write(completion.bash());
            in.write("compopt() { :; }\nCOMP_WORDS=(" + quoted + "); COMP_CWORD=" + (words.length - 1)
                    + "; COMPREPLY=(); _ceteractl; echo \"${COMPREPLY[*]}\"\n");
        }
        return new String(bash.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    }

    @Test
    void bashCompletesCommandsAndSubcommands() throws IOException {
        assertThat(bashCompletions("ceteractl", "sn")).isEqualTo("snapshot");
        assertThat(bashCompletions("ceteractl", "snapshot", "")).isEqualTo("save restore status");
        assertThat(bashCompletions("ceteractl", "--endpoints", "=", "a", "--hex", "lease", "re"))
                .isEqualTo("revoke");
        assertThat(bashCompletions("ceteractl", "--endpoints", "lease", "re")).isEmpty();
    }

    @Test
    void bashCompletesFlagsAndTheirValues() throws IOException {
        assertThat(bashCompletions("ceteractl", "get", "a", "--p")).isEqualTo("--password --prefix --print-value-only");
        assertThat(bashCompletions("ceteractl", "get", "-w", "")).isEqualTo("fields json protobuf simple table");
        assertThat(bashCompletions("ceteractl", "get", "--write-out", "=", "j")).isEqualTo("json");
        assertThat(bashCompletions("ceteractl", "--user", "")).isEmpty();
    }

    @Test
    void zshAndFishScriptsListCommandsAndFlags() {
        assertThat(completion.zsh())
                .startsWith("#compdef ceteractl\n")
                .contains(
                        "(\" lease\") commands=('grant:Creates a lease with a TTL in seconds' ",
                        "'--write-out:output format");
        assertThat(completion.fish())
                .contains(
                        "complete -c ceteractl -n '__ceteractl_at \" lease\"' -f -a grant -d 'Creates a lease with a TTL in seconds'\n")
                .contains("-s w -l write-out -x -a 'fields json protobuf simple table'")
                .contains("-l cacert -r -d ");
    }
}
