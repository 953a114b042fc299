package dev.cetera.junit;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.logging.Level;
import java.util.logging.Logger;

/// One run of a member, from start to exit. Implementations are thread-safe.
interface Server {
    /// The parent of the members' loggers. Silent unless the application has given it a level.
    Logger LOG = silentByDefault(Logger.getLogger("dev.cetera.junit.server"));

    /// Starts servers.
    @FunctionalInterface
    interface Launcher {
        /// Starts a server without waiting until it is ready. Startup failures, such as an invalid flag or a
        /// port in use, are reported by [Server#serving].
        Server launch(String name, List<String> flags) throws IOException;
    }

    /// Returns a future that completes when the server is ready for clients, or fails if it cannot start.
    CompletableFuture<Void> serving();

    boolean isAlive();

    /// Shuts down as on SIGTERM, and returns when the files and ports are released.
    void stop();

    /// Stops without a leadership transfer and without draining calls, and returns when the files and ports are
    /// released. Idempotent.
    void kill();

    private static Logger silentByDefault(Logger logger) {
        if (logger.getLevel() == null) {
            logger.setLevel(Level.OFF);
        }
        return logger;
    }
}
