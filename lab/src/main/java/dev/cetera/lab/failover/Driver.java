package dev.cetera.lab.failover;

import dev.cetera.lab.cluster.ClusterTls;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// One instance of a client library. Methods block, and end at an interrupt. Thread-safe.
interface Driver extends AutoCloseable {
    /// How a client connects.
    ///
    /// @param logsIn whether it uses [#USER] and [#PASSWORD]
    record Settings(
            List<String> endpoints,
            boolean requireLeader,
            boolean logsIn,
            @Nullable ClusterTls tls) {
        static final String USER = "root";
        static final String PASSWORD = "failover";
    }

    void put(String key, Duration timeout) throws Exception;

    void get(String key, Duration timeout) throws Exception;

    /// Watches from the current revision, without progress notifications. Returns once the watch exists.
    void watch(String key, StreamLog log) throws Exception;

    /// Returns once the lock is held, and keeps its lease alive. Ends `log` if the client gives the lease up.
    void lock(String name, Duration ttl, StreamLog log) throws Exception;

    /// Returns once the client leads the election, and keeps its lease alive.
    void campaign(String name, Duration ttl) throws Exception;

    @Override
    void close();
}
