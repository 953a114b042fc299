package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The state of the target file after saving a snapshot has failed.
class SnapshotTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void saveToDoesNotOverwriteExistingFile() throws IOException {
        var member = scope.closing(new FakeMember(1));
        var client = scope.closing(Client.connect(member.endpoint()));
        var file = Files.writeString(scope.directory().resolve("backup.db"), "old");
        assertThatThrownBy(() -> client.maintenance().snapshot().saveTo(file))
                .isInstanceOf(FileAlreadyExistsException.class);
        assertThat(file).hasContent("old");
    }

    @Test
    void failedSaveDeletesPartialFile() throws IOException {
        var member = scope.closing(new FakeMember(1));
        var client = scope.closing(Client.connect(member.endpoint()));
        var file = scope.directory().resolve("backup.db");
        var snapshot = client.maintenance().within(Duration.ofMillis(300)).snapshot();
        assertThatThrownBy(() -> snapshot.saveTo(file)).isInstanceOf(DeadlineException.class);
        assertThat(file).doesNotExist();
    }
}
