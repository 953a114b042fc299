package dev.cetera.config;

/// A log line that is produced while the configuration is read, before logging is set up. Immutable.
///
/// @param source the etcd package name to log under
public record Note(Weight weight, String source, String text, Moment moment) {
    /// When the line is logged.
    public enum Moment {
        /// Before any other line.
        READING,
        /// After the version banner.
        STARTING
    }

    /// The log level.
    public enum Weight {
        INFO,
        WARNING
    }

    Note(Weight weight, String source, String text) {
        this(weight, source, text, Moment.READING);
    }
}
