package dev.cetera.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PortableFileTest {
    /// Only a channel's `force` uses F_FULLFSYNC on macOS, and only it emits this event.
    @Test
    void syncForcesAChannelAndSurvivesAnInterrupt(@TempDir Path temp) throws IOException {
        var path = temp.resolve("file");
        var events = temp.resolve("events.jfr");
        try (var recording = new Recording();
                var file = PortableFile.open(path, OpenMode.CREATE_NEW)) {
            recording.enable("jdk.FileForce").withThreshold(Duration.ZERO);
            recording.start();
            Thread.currentThread().interrupt();
            try {
                file.sync();
            } finally {
                assertThat(Thread.interrupted()).isTrue();
            }
            file.write(ByteBuffer.allocate(1), 0);
            recording.dump(events);
        }
        assertThat(RecordingFile.readAllEvents(events))
                .anyMatch(event -> path.toString().equals(event.getString("path")));
    }
}
