package dev.cetera.proxy.v2;

import dev.cetera.memory.MemoryBudget;
import dev.cetera.metrics.HttpProxyMetrics;
import dev.cetera.peer.client.Dialer;
import java.time.Duration;

/// The state shared by all connections of a v2 proxy. Thread-safe.
///
/// @param via this process's entry in the `Via` header, used to detect loops
/// @param readTimeout how long a member connection may be idle during a request; zero for no limit
/// @param writeTimeout the time limit for sending a request; zero for no limit
/// @param bodyBudget the memory budget for request bodies
record ProxyContext(
        Director director,
        Dialer dialer,
        boolean readOnly,
        String via,
        Duration readTimeout,
        Duration writeTimeout,
        MemoryBudget bodyBudget,
        HttpProxyMetrics metrics) {}
