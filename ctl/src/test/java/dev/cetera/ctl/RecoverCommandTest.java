package dev.cetera.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.disk.Disk;
import dev.cetera.disk.LockKind;
import dev.cetera.disk.OpenMode;
import dev.cetera.recovery.RecoveryFiles;
import dev.cetera.testkit.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RecoverCommandTest {
    /// The test takes the part of the member. The last row is a build that writes no result.
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"failure":""}       | 0 | The member has restarted
            {"failure":"reason"} | 1 | the plan was not carried out: reason
            ''                   | 1 | recorded no result
            """)
    void succeedsOnlyIfThePlanWasCarriedOut(String stored, int code, String message, @TempDir Path directory)
            throws Exception {
        var memberDir = directory.resolve("member");
        var files = new RecoveryFiles(memberDir);
        try (var backend = Disk.real()
                .open(Files.createDirectories(memberDir.resolve("snap")).resolve("db"), OpenMode.CREATE)) {
            assertThat(backend.tryLock(LockKind.FLOCK)).isTrue();
            var command = CompletableFuture.supplyAsync(
                    () -> CommandResult.runCtl("cluster", "recover", "--yes", "--data-dir=" + directory));
            Await.await("the request", Duration.ofMinutes(1), () -> files.readRequest(Instant.now()) != null);
            if (!stored.isEmpty()) {
                Files.writeString(memberDir.resolve(RecoveryFiles.RESULT), stored);
            }
            files.writeResponse(
                    Objects.requireNonNull(files.readRequest(Instant.now())), new RecoveryFiles.Response("plan", ""));

            var result = command.join();
            assertThat(result.code()).isEqualTo(code);
            assertThat(result.out() + result.err()).contains(message);
        }
    }
}
