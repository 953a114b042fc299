package dev.cetera.config;

/// A log line that is produced while the configuration is read, before logging is set up. Immutable.
///
/// @param source the etcd package name to log under
public record Note(Level level, String source, String text, Phase phase) {
    /// When the line is logged.
    public enum Phase {
        /// Before any other line.
        BEFORE_BANNER,
        /// After the version banner.
        AFTER_BANNER
    }

    /// The log level.
    public enum Level {
        INFO,
        WARNING
    }

    Note(Level level, String source, String text) {
        this(level, source, text, Phase.BEFORE_BANNER);
    }
}
