package dev.cetera.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.logs.LogLines;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WatchedTest {
    @TempDir
    Path directory;

    /// What the file holds; null while it can't be read.
    private @Nullable String content = "old";

    private long nanos;

    private String read() throws TlsException {
        var found = content;
        if (found == null) {
            throw new TlsException("permission denied");
        }
        return found;
    }

    @Test
    void aChangeThatCantBeReadAtFirstIsReadLaterThoughTheFileStaysAsItIs() throws Exception {
        var file = Files.writeString(directory.resolve("server.key"), "old");
        var watched = new Watched<>(List.of(file.toString()), this::read, () -> nanos);
        assertThat(watched.now()).isEqualTo("old");

        try (var log = new LogLines("pkg/transport")) {
            var _ = Files.writeString(file, "of another length");
            content = null;
            assertThat(watched.now()).isEqualTo("old");
            nanos += Watched.RETRY_NANOS;
            assertThat(watched.now()).isEqualTo("old");
            assertThat(log.lines).as("said once").hasSize(1);

            content = "new";
            assertThat(watched.now()).as("not with every connection").isEqualTo("old");
            nanos += Watched.RETRY_NANOS;
            assertThat(watched.now()).isEqualTo("new");
        }
    }
}
