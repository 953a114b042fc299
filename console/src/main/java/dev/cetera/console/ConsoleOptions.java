package dev.cetera.console;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// The settings of a [ConsoleServer].
///
/// @param port the loopback port; 0 for a free one
/// @param allowWrites whether requests may change the cluster
/// @param timeout the deadline of each request to the cluster
/// @param tls the TLS context for fetching members' metrics; null for cleartext
/// @param doctor runs the cluster checks; it is called by one thread at a time
/// @param status requests the cluster status; empty if no member reports it
/// @param usage requests the load and the largest prefixes; empty if no member reports them
/// @param diagnosis returns a line `ENDPOINT: CAUSE` for each endpoint that it cannot reach
/// @param certificateUser the common name of the client certificate, which is the user unless the client logs in
public record ConsoleOptions(
        int port,
        boolean allowWrites,
        Duration timeout,
        @Nullable SSLContext tls,
        Supplier<List<Finding>> doctor,
        Supplier<Optional<ClusterStatus>> status,
        Supplier<Optional<UsageReport>> usage,
        Supplier<List<String>> diagnosis,
        @Nullable String certificateUser) {}
