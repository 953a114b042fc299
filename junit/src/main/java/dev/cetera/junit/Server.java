package dev.cetera.junit;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.logging.Level;
import java.util.logging.Logger;

/// One run of a member, from its start to its end. Implementations are thread-safe.
interface Server {
    /// The parent of the members' loggers. Silent unless the application has given it a level.
    Logger LOG = silentByDefault(Logger.getLogger("dev.cetera.junit.server"));

    /// Starts servers.
    @FunctionalInterface
    interface Launcher {
        /// Returns without waiting until the server serves. Its own failures, such as a bad flag or a port in use, are
        /// reported by [Server#serving].
        Server launch(String name, List<String> flags) throws IOException;
    }

    /// Completes when clients are served, or fails with the reason why they never will be.
    CompletableFuture<Void> serving();

    boolean isAlive();

    /// Shuts down as on SIGTERM, and returns when the files and ports are released.
    void stop();

    /// Ends without a leadership transfer and without draining calls, and returns when the files and ports are
    /// released. Idempotent.
    void kill();

    private static Logger silentByDefault(Logger logger) {
        if (logger.getLevel() == null) {
            logger.setLevel(Level.OFF);
        }
        return logger;
    }
}
