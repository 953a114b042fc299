package dev.cetera.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RecoveryFilesTest {
    @Test
    void requestIsValidOnlyInTheOriginalAndOnlyForAWhile(@TempDir Path original, @TempDir Path copy) throws Exception {
        var now = Instant.now();
        var request = new RecoveryFiles.Request(now, true, 5);
        var files = new RecoveryFiles(original);
        files.writeRequest(request);
        Files.copy(
                original.resolve(RecoveryFiles.REQUEST),
                copy.resolve(RecoveryFiles.REQUEST),
                StandardCopyOption.COPY_ATTRIBUTES);

        assertThat(files.readRequest(now)).isEqualTo(request);
        assertThatThrownBy(() -> new RecoveryFiles(copy).readRequest(now)).hasMessageContaining("copied");
        assertThatThrownBy(() -> files.readRequest(
                        now.plus(RecoveryFiles.REQUEST_VALIDITY).plusSeconds(1)))
                .hasMessageContaining("expired");
    }
}
