package dev.cetera.peer.rafthttp;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.golang.GoDuration;
import dev.cetera.logs.Log;
import dev.cetera.logs.LogEvent;
import dev.cetera.logs.LogLevel;
import dev.cetera.loop.TimeSource;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A logger that writes a repeated line once, and then once a second with its repeat count. Guarded by itself.
final class MergeLogger {
    /// The maximum number of distinct lines tracked. Lines can contain text from peers, so their variety is unbounded.
    private static final int MAX_LINES = 1000;

    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Log log;
    private final TimeSource time;
    private final Supplier<Version> release;

    @GuardedBy("this")
    private final Map<Line, Repeats> lines = new HashMap<>();

    private record Line(LogLevel level, String text) {}

    private static final class Repeats {
        long sinceNanos;
        int count;

        Repeats(long sinceNanos) {
            this.sinceNanos = sinceNanos;
        }
    }

    MergeLogger(String etcdPackage, TimeSource time, Supplier<Version> release) {
        this.release = release;
        this.log = Log.of(etcdPackage);
        this.time = time;
    }

    /// Logs an error, or a warning at the releases where etcd does.
    void error(String text) {
        error(text, null);
    }

    /// Logs an error, or a warning where etcd does, with an event for the structured log formats.
    void error(String text, @Nullable LogEvent event) {
        log.log(Feature.PEER_FAILURES_ARE_WARNINGS.in(release.get()) ? LogLevel.WARNING : LogLevel.ERROR, text, event);
    }

    void warning(String text) {
        log.warning(text);
    }

    void info(String text) {
        log.info(text);
    }

    void info(String text, LogEvent event) {
        log.info(text, event);
    }

    void debug(String text) {
        log.debug(text);
    }

    /// Logs a warning and merges its repeats.
    void logMerged(String text) {
        logMerged(LogLevel.WARNING, text);
    }

    /// Logs a line and merges its repeats.
    ///
    /// @param level INFO or higher
    void logMerged(LogLevel level, String text) {
        logMerged(level, text, null);
    }

    /// Logs a line and merges its repeats. Only the first occurrence uses the structured event.
    void logMerged(LogLevel level, String text, @Nullable LogEvent event) {
        var line = new Line(level, text);
        synchronized (this) {
            var repeats = lines.get(line);
            if (repeats != null) {
                repeats.count++;
                return;
            }
            if (lines.size() == MAX_LINES) {
                return;
            }
            lines.put(line, new Repeats(time.nanos()));
        }
        write(level, text, event);
    }

    private void write(LogLevel level, String text, @Nullable LogEvent event) {
        if (level == LogLevel.ERROR) {
            error(text, event);
        } else {
            log.log(level == LogLevel.INFO ? level : LogLevel.WARNING, text, event);
        }
    }

    /// Logs the repeat counts. Called once a second.
    void logRepeatCounts() {
        var now = time.nanos();
        List<Line> summaries = new ArrayList<>();
        synchronized (this) {
            for (Iterator<Map.Entry<Line, Repeats>> iterator = lines.entrySet().iterator(); iterator.hasNext(); ) {
                var line = iterator.next();
                var repeats = line.getValue();
                if (now - repeats.sinceNanos < PERIOD_NANOS) {
                    continue;
                }
                if (repeats.count == 0) {
                    iterator.remove();
                    continue;
                }
                long elapsedNanos = (now - repeats.sinceNanos) / 10_000_000 * 10_000_000;
                var text = line.getKey().text() + " [merged " + repeats.count + " repeated lines in "
                        + GoDuration.format(elapsedNanos) + "]";
                summaries.add(new Line(line.getKey().level(), text));
                repeats.sinceNanos = now;
                repeats.count = 0;
            }
        }
        summaries.forEach(summary -> write(summary.level(), summary.text(), null));
    }
}
