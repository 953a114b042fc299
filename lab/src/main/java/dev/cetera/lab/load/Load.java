package dev.cetera.lab.load;

import java.time.Duration;

/// A set of clients that send requests for as long as the [Meter] admits them.
interface Load extends AutoCloseable {
    /// Starts the clients without blocking.
    void start();

    /// Returns true once all clients have finished and have no request in flight.
    boolean isIdle();

    /// Closes the streams and releases the load's resources on the server.
    @Override
    void close();

    /// The time allowed for [#isIdle] to become true after the meter has stopped.
    Duration DRAIN_TIMEOUT = Duration.ofSeconds(15);
}
