package dev.cetera.ctl.backup.record;

import dev.cetera.ctl.backup.AuthChange;
import dev.cetera.disk.IoErrors;
import java.io.IOException;
import java.time.Instant;
import java.util.function.Consumer;

/// Compares successive [auth fingerprints][AuthFingerprint], and stores each difference as an [AuthChange]. Of the
/// changes of users and roles it stores only the first after a snapshot, which bounds their number. It outlives
/// connections, and is used by one thread at a time.
final class AuthObserver {
    /// Where the changes go.
    interface Sink {
        void add(AuthChange change) throws IOException;
    }

    private final Consumer<String> warnings;
    private int chain;
    private long fingerprint = AuthFingerprint.UNKNOWN;

    /// The log's revision just before `fingerprint` was last read.
    private long revision;

    /// Whether a change of users or roles was stored since the last snapshot.
    private boolean storedUserChange;

    AuthObserver(Consumer<String> warnings) {
        this.warnings = warnings;
    }

    /// Takes the result of a poll, and returns whether the auth status has changed.
    ///
    /// @param loggedRevision the log's revision just before the poll
    boolean observe(int chainNumber, long loggedRevision, long polled, Sink sink) {
        if (polled == AuthFingerprint.UNKNOWN) {
            return false;
        }
        boolean changed = chainNumber == chain && fingerprint != AuthFingerprint.UNKNOWN && polled != fingerprint;
        boolean enabled = AuthFingerprint.isEnabled(polled);
        boolean statusChanged = changed && enabled != AuthFingerprint.isEnabled(fingerprint);
        if (statusChanged) {
            var _ = store(enabled ? AuthChange.Kind.ENABLED : AuthChange.Kind.DISABLED, sink);
        } else if (changed && !storedUserChange) {
            storedUserChange = store(AuthChange.Kind.CHANGED, sink);
        }
        chain = chainNumber;
        fingerprint = polled;
        revision = loggedRevision;
        return statusChanged;
    }

    /// Takes a refusal for lack of permission, which only a cluster with auth gives. It is all that a recorder without
    /// a user sees of `auth enable`.
    void observeDenial(Sink sink) {
        var _ = observe(chain, revision, AuthFingerprint.withStatus(fingerprint, true), sink);
    }

    void recordSnapshot() {
        storedUserChange = false;
    }

    /// A failure must not hold up the snapshot that has the change.
    private boolean store(AuthChange.Kind kind, Sink sink) {
        var change = new AuthChange(chain, revision, Instant.ofEpochMilli(System.currentTimeMillis()), kind);
        try {
            sink.add(change);
            return true;
        } catch (IOException e) {
            warnings.accept(change.describe() + ", and cannot record that: " + IoErrors.describe(e));
            return false;
        }
    }
}
