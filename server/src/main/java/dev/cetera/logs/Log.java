package dev.cetera.logs;

import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// A package's logger with all of etcd's levels. Messages are logged without parameter substitution, and without
/// their [Secrets]. Thread-safe.
public final class Log {
    /// The number of characters logged of a client-supplied name, enough to recognize it.
    private static final int MAX_NAME_CHARS = 128;

    private static volatile String prefix = "";

    private final Logger logger;

    private Log(Logger logger) {
        this.logger = logger;
    }

    /// Returns the logger for an etcd package, such as `etcdserver/api/v3rpc`.
    public static Log of(String etcdPackage) {
        return new Log(Logger.getLogger(prefix + etcdPackage));
    }

    /// Places all loggers created from now on below one parent. `cetera-junit` calls this by reflection, on its own
    /// copy of the class, to keep its members out of the application's log.
    public static void useParent(String name) {
        prefix = name + ".";
    }

    /// Sanitizes a client-supplied name or key for logging by truncating it and replacing control characters.
    public static String sanitize(String text) {
        var truncated = text.length() <= MAX_NAME_CHARS ? text : text.substring(0, MAX_NAME_CHARS) + "...";
        return truncated.replaceAll("\\p{Cc}", "?");
    }

    public void critical(String text) {
        log(LogLevel.CRITICAL, text);
    }

    /// Logs a bug, with its stack trace.
    public void critical(String text, Throwable error) {
        var record = new EventRecord(LogLevel.CRITICAL.level(), Secrets.hide(text), null);
        record.setLoggerName(logger.getName());
        record.setThrown(error);
        logger.log(record);
    }

    public void error(String text) {
        log(LogLevel.ERROR, text);
    }

    public void warning(String text) {
        log(LogLevel.WARNING, text);
    }

    public void notice(String text) {
        log(LogLevel.NOTICE, text);
    }

    public void info(String text) {
        log(LogLevel.INFO, text);
    }

    /// Logs `text` in the text format, or `event` in the structured formats.
    public void log(LogLevel level, String text, @Nullable LogEvent event) {
        Level julLevel = level.level();
        if (logger.isLoggable(julLevel)) {
            var record = new EventRecord(julLevel, Secrets.hide(text), event);
            record.setLoggerName(logger.getName());
            logger.log(record);
        }
    }

    public void info(String text, LogEvent event) {
        log(LogLevel.INFO, text, event);
    }

    public void debug(String text) {
        log(LogLevel.DEBUG, text);
    }

    public boolean isDebug() {
        return logger.isLoggable(LogLevel.DEBUG.level());
    }

    /// Logs at a [System.Logger] level.
    public void log(System.Logger.Level level, String text) {
        log(LogLevel.of(level.getSeverity()), text);
    }

    private void log(LogLevel level, String text) {
        log(level, text, null);
    }
}
