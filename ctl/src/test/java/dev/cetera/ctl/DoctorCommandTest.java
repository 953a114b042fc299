package dev.cetera.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DoctorCommandTest {
    @TempDir
    Path directory;

    private CommandResult doctor(String... arguments) {
        var baseArguments = Stream.of("cluster", "doctor", "--endpoints=unix://" + directory.resolve("absent.sock"));
        return CommandResult.runCtl(
                Stream.concat(baseArguments, Stream.of(arguments)).toArray(String[]::new));
    }

    @Test
    void badArgumentsAreRejectedBeforeAnyCheck() {
        assertThat(doctor("--target=3.8"))
                .isEqualTo(new CommandResult(
                        128, "", "Error: unsupported --target \"3.8\": expected 3.3 to 3.7, or latest\n"));
        assertThat(doctor("--target=").code()).isEqualTo(128);
        assertThat(doctor("3.6").code()).isEqualTo(128);
        assertThat(doctor("-w", "table").code()).isEqualTo(4);
        assertThat(doctor("--data-dir=").err()).isEqualTo("Error: empty string is passed to --data-dir option\n");
        assertThat(doctor("--wal-dir=" + directory).err()).contains("once for each --data-dir");
    }

    @Test
    void aDirectoryWithoutAMemberIsAnErrorAndStaysEmpty() {
        var result = doctor("--data-dir=" + directory);
        assertThat(result.code()).isEqualTo(3);
        assertThat(result.err()).contains(directory.getFileName() + " is not a data directory");
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void emptyWalIsDamageAndMissingWalSuggestsWalDir() throws IOException {
        var data = directory.resolve("a,b");
        Files.createDirectories(data.resolve("member/snap"));
        assertThat(doctor("--data-dir=" + data).err()).contains("use --wal-dir");

        var result = doctor("--data-dir=" + data, "--wal-dir=" + Files.createDirectory(directory.resolve("wal")));
        assertThat(result.code()).isEqualTo(11);
        assertThat(result.out()).startsWith("UNSAFE   directory-damaged: " + data.toRealPath());
    }
}
