package dev.cetera.discovery;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// The registrations under one token of a discovery service. Confined to one thread.
///
/// Every method throws [UnavailableException] if a retry may succeed, and another [IOException] if it cannot.
interface Registry extends AutoCloseable {
    /// How long [#awaitChange] waits. Listing again after that detects a connection that has silently died.
    Duration WATCH_TIMEOUT = Duration.ofMinutes(1);

    /// The maximum size of a response.
    int MAX_RESPONSE_BYTES = 4 << 20;

    /// One member's entry.
    ///
    /// @param id the member ID in hex
    /// @param urls `name=url[,name=url]`
    record Registration(String id, String urls) {}

    /// All entries at one revision.
    ///
    /// @param registrations in the order of their creation
    /// @param revision the v2 index or v3 revision at which they were read
    record Listing(List<Registration> registrations, long revision) {}

    /// The service cannot be reached, or cannot serve the request now.
    final class UnavailableException extends IOException {
        private static final long serialVersionUID = 1;

        UnavailableException(String message) {
            super(message);
        }
    }

    /// The service's address, for the log.
    String address();

    /// Whether a member may restart under an ID that is already registered.
    boolean allowsRepeatedRegistration();

    /// Returns the value of the size key.
    String size() throws IOException, InterruptedException;

    Listing list() throws IOException, InterruptedException;

    /// Registers a member. Idempotent, so that it can be retried after a timeout.
    void register(Registration registration) throws IOException, InterruptedException;

    /// Waits for a change after `revision`, but may return without one.
    void awaitChange(long revision) throws IOException, InterruptedException;

    @Override
    void close();
}
