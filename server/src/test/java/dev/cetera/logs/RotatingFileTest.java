package dev.cetera.logs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.logs.RotatingFile.Policy;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.List;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RotatingFileTest {
    @TempDir
    private Path dir;

    private void write(Policy policy, String... texts) throws IOException {
        var clock = Clock.fixed(Instant.parse("2026-11-22T09:30:01Z"), ZoneOffset.UTC);
        new RotatingFile(dir.resolve("etcd.log"), policy, clock, Runnable::run)
                .write(Arrays.stream(texts)
                        .map(text -> new LogOutput.Line(6, text))
                        .toList());
    }

    @Test
    void aFullFileIsRenamedAndOnlyTheNewestAreRetained() throws IOException {
        Files.writeString(dir.resolve("etcd.log"), "old\n");
        write(new Policy(8, Duration.ZERO, 2, false), "one\n", "two\n", "three\n", "four\n");
        assertThat(dir.toFile().list()).hasSize(3);
        assertThat(dir.resolve("etcd-2026-11-22T09-30-01.001.log")).hasContent("two");
        assertThat(dir.resolve("etcd-2026-11-22T09-30-01.002.log")).hasContent("three");
        assertThat(dir.resolve("etcd.log")).hasContent("four");
    }

    @Test
    void cleanupDeletesExpiredAndCompressesBackupsButKeepsOtherFiles() throws IOException {
        Files.createFile(dir.resolve("etcd-2026-11-20T00-00-00.000.log.gz"));
        Files.createFile(dir.resolve("etcd-events.log"));
        write(new Policy(4, Duration.ofDays(1), 0, true), "one\n", "two\n");
        var archive = "etcd-2026-11-22T09-30-01.000.log.gz";
        assertThat(dir.toFile().list()).containsExactlyInAnyOrder("etcd.log", "etcd-events.log", archive);
        try (var in = new GZIPInputStream(Files.newInputStream(dir.resolve(archive)))) {
            assertThat(new String(in.readAllBytes(), StandardCharsets.UTF_8)).isEqualTo("one\n");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void rotationAndCompressionKeepTheModeAndTheOwner(boolean compress) throws IOException {
        var log = Files.writeString(dir.resolve("etcd.log"), "old\n");
        Files.setPosixFilePermissions(log, PosixFilePermissions.fromString("rw-rw-r--"));
        if (Files.getAttribute(log, "unix:uid").equals(0)) { // only root can give a file away
            Files.setAttribute(log, "unix:uid", 61234);
            Files.setAttribute(log, "unix:gid", 4);
        }
        var access = Files.readAttributes(log, "unix:mode,uid,gid");

        write(new Policy(4, Duration.ZERO, 0, compress), "one\n", "two\n");

        assertThat(dir.toFile().listFiles())
                .hasSize(3)
                .allSatisfy(file -> assertThat(Files.readAttributes(file.toPath(), "unix:mode,uid,gid"))
                        .isEqualTo(access));
    }

    @Test
    void linesFollowThePathAfterARenameADeleteOrATruncation() throws IOException {
        var path = dir.resolve("audit.log");
        try (var file =
                new RotatingFile(path, new Policy(12, Duration.ZERO, 0, false), Clock.systemUTC(), Runnable::run)) {
            file.write(List.of(new LogOutput.Line(6, "one\n")));
            Files.move(path, dir.resolve("audit.log.1"));
            Files.createFile(path);
            file.write(List.of(new LogOutput.Line(6, "two\n")));
            assertThat(path).hasContent("two");

            Files.delete(path);
            file.write(List.of(new LogOutput.Line(6, "three\n")));
            assertThat(path).hasContent("three");

            Files.write(path, new byte[0]);
            file.write(List.of(new LogOutput.Line(6, "four, long\n")));
            assertThat(path).hasContent("four, long");
        }
        assertThat(dir.toFile().list()).containsExactlyInAnyOrder("audit.log", "audit.log.1");
        assertThat(dir.resolve("audit.log.1")).hasContent("one");
    }
}
