package dev.cetera.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.x509.ReloadingFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReloadingFilesTest {
    @TempDir
    Path directory;

    /// The file's content, or null while it is unreadable.
    private @Nullable String content = "old";

    private long nanos;

    private String read() throws TlsException {
        var currentContent = content;
        if (currentContent == null) {
            throw new TlsException("permission denied");
        }
        return currentContent;
    }

    @Test
    void failedReloadIsRetriedWithoutAFurtherFileChange() throws Exception {
        var file = Files.writeString(directory.resolve("server.key"), "old");
        var failures = new ArrayList<Exception>();
        var reloadingFiles = new ReloadingFiles<>(List.of(file), this::read, failures::add, () -> nanos);
        assertThat(reloadingFiles.now()).isEqualTo("old");

        var _ = Files.writeString(file, "of another length");
        content = null;
        assertThat(reloadingFiles.now()).isEqualTo("old");
        nanos += ReloadingFiles.RETRY_NANOS;
        assertThat(reloadingFiles.now()).isEqualTo("old");
        assertThat(failures).as("reported once").hasSize(1);

        content = "new";
        assertThat(reloadingFiles.now()).as("not with every connection").isEqualTo("old");
        nanos += ReloadingFiles.RETRY_NANOS;
        assertThat(reloadingFiles.now()).isEqualTo("new");
    }
}
