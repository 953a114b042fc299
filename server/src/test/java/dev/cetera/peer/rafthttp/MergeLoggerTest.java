package dev.cetera.peer.rafthttp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.logs.LogLevel;
import dev.cetera.loop.TimeSource;
import dev.cetera.version.Releases;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;

final class MergeLoggerTest {
    private static final String NAME = "rafthttp-merged-log-test";
    private static final Logger LOGGER = Logger.getLogger(NAME);

    private static final class Clock implements TimeSource {
        long nanos;

        @Override
        public long nanos() {
            return nanos;
        }

        @Override
        public long unixNanos() {
            return nanos;
        }
    }

    @Test
    void errorsAreWarningsAtLaterReleases() {
        var logger = Logger.getLogger(NAME + "-levels");
        List<Level> levels = new ArrayList<>();
        logger.setFilter(record -> !levels.add(record.getLevel()));
        for (var release : List.of(Releases.OLDEST, Releases.NEWEST)) {
            var log = new MergeLogger(logger.getName(), new Clock(), () -> release);
            log.error("failed to read");
            log.logMerged(LogLevel.ERROR, "failed to find member");
        }
        assertThat(levels).containsExactly(Level.SEVERE, Level.SEVERE, Level.WARNING, Level.WARNING);
    }

    @Test
    void repeatedLineIsLoggedOnceAndThenCounted() {
        List<String> lines = new ArrayList<>();
        LOGGER.setUseParentHandlers(false);
        LOGGER.addHandler(new Handler() {
            @Override
            public void publish(LogRecord record) {
                lines.add(record.getMessage());
            }

            @Override
            public void flush() {}

            @Override
            public void close() {}
        });
        var clock = new Clock();
        var log = new MergeLogger(NAME, clock, () -> Releases.OLDEST);
        for (int i = 0; i < 5; i++) {
            log.logMerged("full");
        }
        log.logMerged("other");
        assertThat(lines).containsExactly("full", "other");
        clock.nanos = 1_004_000_000;
        log.logRepeatCounts();
        assertThat(lines).containsExactly("full", "other", "full [merged 4 repeated lines in 1s]");
        clock.nanos = 2_500_000_000L;
        log.logRepeatCounts(); // both were silent: forgotten
        log.logMerged("full");
        assertThat(lines).hasSize(4).endsWith("full");
        for (int i = 0; i < 5000; i++) {
            log.logMerged("line " + i);
        }
        assertThat(lines.size()).isLessThan(1010);
    }
}
