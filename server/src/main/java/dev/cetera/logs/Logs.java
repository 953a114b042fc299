package dev.cetera.logs;

import java.io.OutputStream;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.logging.Level;
import java.util.logging.LogManager;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The process-wide log configuration, installed once by the server program. Thread-safe.
public final class Logs {
    /// Library loggers whose messages are irrelevant to etcd operators. Only their errors are logged, unless debug
    /// logging is on.
    private static final List<String> LIBRARIES = List.of("io.grpc", "io.netty");
    /// JDK loggers, which would add noise to every startup and shutdown at DEBUG level.
    private static final List<String> JDK = List.of("java", "javax", "jdk", "sun");

    private static final EarlyRecords EARLY_RECORDS = new EarlyRecords();

    private final LineWriter writer;
    /// Strong references to the configured loggers. The log manager holds loggers weakly, so their levels would
    /// otherwise be lost.
    final Set<Logger> retainedLoggers = new HashSet<>();

    private Logs(LineWriter writer) {
        this.writer = writer;
    }

    /// The consumer of the log output.
    public enum Reader {
        PLAIN,
        /// systemd's journal.
        JOURNAL
    }

    /// The log line format.
    public enum Format {
        /// etcd 3.3's format.
        TEXT,
        /// zap's JSON format.
        JSON,
        /// zap's console format.
        CONSOLE
    }

    /// Buffers all records until the next [#install]. The JDK would print them in its own format.
    public static void bufferUntilInstalled() {
        LogManager.getLogManager().reset();
        Logger.getLogger("").addHandler(EARLY_RECORDS);
    }

    /// Replaces the root logger's handlers with one that writes the text format.
    ///
    /// @param out the destination of the lines
    public static Logs install(OutputStream out, Reader reader) {
        return install(List.of(LogOutput.of(out)), reader, Format.TEXT, Duration.ZERO);
    }

    /// Replaces the root logger's handlers with one that writes to all of `outputs`.
    ///
    /// @param maxHold how long lines are held for the first call of [#setFormat], if the format is only a guess
    public static Logs install(List<LogOutput> outputs, Reader reader, Format format, Duration maxHold) {
        LogManager.getLogManager().reset();
        var textFormat = switch (reader) {
            case PLAIN -> LineFormat.withTimestamps(ZoneId.systemDefault());
            case JOURNAL -> LineFormat.forJournal();
        };
        var logs = new Logs(new LineWriter(outputs, textFormat, format, maxHold));
        var root = Logger.getLogger("");
        root.addHandler(logs.writer);
        logs.setLevel(LogLevel.INFO);
        EARLY_RECORDS.replay();
        return logs;
    }

    /// Sets the format, including for buffered lines.
    public void setFormat(Format format) {
        writer.setFormat(format);
    }

    /// Sets the level of all loggers without a level of their own.
    public synchronized void setLevel(LogLevel level) {
        Logger.getLogger("").setLevel(level.level());
        boolean debug = level.level().intValue() <= LogLevel.DEBUG.level().intValue();
        JDK.forEach(name -> retainLogger(name).setLevel(debug ? Level.INFO : level.level()));
        for (var name : LIBRARIES) {
            retainLogger(name).setLevel(debug ? Level.INFO : Level.SEVERE);
        }
    }

    /// Sets levels by package, such as `etcdserver=WARNING,raft=DEBUG`; `*` sets the default level.
    ///
    /// @return an error message if the text is invalid, in which case nothing is set, or null
    public synchronized @Nullable String setPackageLevels(String text) {
        record Setting(String name, LogLevel level) {}
        var settings = new ArrayList<Setting>();
        for (var part : text.split(",", -1)) {
            int equalsIndex = part.indexOf('=');
            if (equalsIndex < 0 || part.indexOf('=', equalsIndex + 1) >= 0) {
                return "oddly structured `pkg=level` option: " + part;
            }
            var level = LogLevel.parse(part.substring(equalsIndex + 1));
            if (level == null) {
                return "couldn't parse log level " + part.substring(equalsIndex + 1);
            }
            settings.add(new Setting(part.substring(0, equalsIndex), level));
        }
        for (var setting : settings) {
            if (setting.name.equals("*")) {
                setLevel(setting.level);
            } else {
                retainLogger(setting.name).setLevel(setting.level.level());
            }
        }
        return null;
    }

    private Logger retainLogger(String name) {
        var logger = Logger.getLogger(name);
        retainedLoggers.add(logger);
        return logger;
    }

    /// Waits briefly for pending lines to be written.
    public void flush() {
        writer.flush();
    }
}
