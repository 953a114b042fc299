package dev.cetera.wal;

/// Receives the log messages produced while a WAL is opened. The texts match etcd's.
@FunctionalInterface
public interface RepairLogger {
    void log(System.Logger.Level level, String text);
}
