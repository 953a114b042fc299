package dev.cetera.proxy.v2;

import dev.cetera.memory.MemoryBudget;
import dev.cetera.metrics.HttpProxyMetrics;
import dev.cetera.peer.client.Dialer;
import java.time.Duration;

/// What all connections of a v2 proxy share. Thread-safe.
///
/// @param via this process's entry in the `Via` header, by which it recognizes its own requests
/// @param readTimeout the longest silence of a member during a request; zero for none
/// @param writeTimeout the time for sending a request; zero for none
/// @param bodies the budget of request bodies
record ProxyContext(
        Director director,
        Dialer dialer,
        boolean readOnly,
        String via,
        Duration readTimeout,
        Duration writeTimeout,
        MemoryBudget bodies,
        HttpProxyMetrics metrics) {}
