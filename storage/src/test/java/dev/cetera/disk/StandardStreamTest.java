package dev.cetera.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StandardStreamTest {
    @Test
    void interruptsNeitherLoseNorRepeatBytes(@TempDir Path directory) throws Exception {
        var file = directory.resolve("file").toFile();
        var bytes = new byte[4 << 20];
        new Random(1).nextBytes(bytes);
        var roundTrip = new FutureTask<>(() -> {
            try (var out = new FileOutputStream(file);
                    var in = new FileInputStream(file)) {
                Thread.currentThread().interrupt();
                new StandardStream(out.getFD()).output().write(bytes);
                assertThat(Thread.currentThread().isInterrupted()).isTrue();
                return new StandardStream(in.getFD()).input().readAllBytes();
            }
        });
        var thread = Thread.ofPlatform().start(roundTrip);
        for (int i = 0; i < 100_000 && !roundTrip.isDone(); i++) {
            thread.interrupt();
        }
        assertThat(roundTrip.get()).isEqualTo(bytes);
    }
}
