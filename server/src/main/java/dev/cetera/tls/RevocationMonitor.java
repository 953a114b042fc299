package dev.cetera.tls;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.logs.Log;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Ends the open connections that a changed CRL or a dropped cluster CA revokes.
///
/// A revoked connection first gets a grace period. A client or peer that has a new certificate moves to a new
/// connection in that time, and loses no request.
///
/// A virtual thread polls the files, only while there are connections, so an instance needs no closing. Thread-safe.
public final class RevocationMonitor {
    private static final Log LOG = Log.of("pkg/transport");
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    /// The length of the grace period.
    static final int GRACE_POLLS = 6;

    /// How often a connection whose own certificate is superseded is reminded, since its replacement may have failed.
    static final int REMINDER_POLLS = 20;

    /// Why a connection should be replaced.
    public enum Cause {
        /// The other side's certificate is revoked, so this side will close the connection.
        REVOKED,
        /// This side has a new certificate, so the other side may soon close the connection.
        SUPERSEDED
    }

    /// An open connection. Its methods are called on the monitor's thread, and must not block.
    public interface Connection {
        /// Returns the remote address, for the log.
        String remoteAddress();

        /// Asks for a new connection in place of this one, without failing a request. May be called repeatedly.
        void replace(Cause cause);

        /// Closes the connection at once.
        void abort();
    }

    private final Supplier<Revocations> source;
    private final Executor pollExecutor;

    @GuardedBy("this")
    private final Set<Entry> entries = new HashSet<>();

    @GuardedBy("this")
    private boolean isPolling;

    /// The result of the last poll. Confined to the polling thread.
    private @Nullable Revocations latest;

    RevocationMonitor(Supplier<Revocations> source) {
        this(source, task -> Thread.ofVirtual().name("revocations").start(task));
    }

    RevocationMonitor(Supplier<Revocations> source, Executor pollExecutor) {
        this.source = source;
        this.pollExecutor = pollExecutor;
    }

    /// Returns why the other side of a new connection is revoked, or null.
    Revocations.@Nullable Revocation find(RemoteChain chain) {
        return source.get().find(chain);
    }

    /// Monitors a connection, and returns the action to run when it closes.
    ///
    /// @param own this side's certificate, or null if this side cannot replace the connection
    synchronized Runnable add(RemoteChain chain, @Nullable X509Certificate own, Connection connection) {
        var entry = new Entry(chain, own, connection);
        entries.add(entry);
        if (!isPolling) {
            pollExecutor.execute(this::run);
            isPolling = true;
        }
        return () -> remove(entry);
    }

    private synchronized void remove(Entry entry) {
        entries.remove(entry);
    }

    private void run() {
        boolean hasConnections = true;
        while (hasConnections) {
            Uninterruptibles.sleepUninterruptibly(POLL_INTERVAL);
            try {
                hasConnections = poll();
            } catch (RuntimeException e) {
                LOG.warning("cannot check the open connections for revoked certificates (" + e + ")");
            }
        }
    }

    /// Checks the connections once. Returns false if there are none, and the next one then starts a new thread.
    boolean poll() {
        List<Entry> open;
        synchronized (this) {
            open = List.copyOf(entries);
            isPolling = !open.isEmpty();
        }
        if (open.isEmpty()) {
            return false;
        }
        var loaded = source.get();
        var current = latest != null && latest.equals(loaded) ? latest : loaded;
        latest = current;
        for (var entry : open) {
            try {
                entry.check(current);
            } catch (RejectedExecutionException _) {
                remove(entry); // its event loop has stopped
            }
        }
        return true;
    }

    /// One connection and its verdict. Confined to the polling thread.
    private final class Entry {
        private final RemoteChain chain;
        private final @Nullable X509Certificate own;
        private final Connection connection;

        /// The source of the verdict. Compared by identity, because there can be many connections.
        private @Nullable Revocations checked;

        private @Nullable String reason;
        private boolean isDoubtLogged;
        private boolean isSuperseded;
        private int revokedPolls;
        private int supersededPolls;

        Entry(RemoteChain chain, @Nullable X509Certificate own, Connection connection) {
            this.chain = chain;
            this.own = own;
            this.connection = connection;
        }

        @SuppressWarnings("ReferenceEquality")
        void check(Revocations current) {
            if (current != checked) {
                var revocation = current.find(chain);
                reason = revocation != null && revocation.isCertain() ? revocation.reason() : null;
                if (revocation != null && reason == null && !isDoubtLogged) {
                    LOG.warning("leaving the connection with " + connection.remoteAddress()
                            + " open, although a new one would be rejected (" + revocation.reason() + ")");
                    isDoubtLogged = true;
                }
                isSuperseded = own != null && current.isSuperseded(own);
                checked = current;
            }
            revokedPolls = reason == null ? 0 : revokedPolls + 1;
            supersededPolls = isSuperseded ? supersededPolls + 1 : 0;
            if (revokedPolls > GRACE_POLLS) {
                remove(this);
                LOG.warning("closing the connection with " + connection.remoteAddress() + " (" + reason
                        + "); its certificate has the "
                        + RejectedCertificate.describe(chain.sent().getFirst()));
                connection.abort();
            } else if (revokedPolls > 0 || supersededPolls % REMINDER_POLLS == 1) {
                connection.replace(revokedPolls > 0 ? Cause.REVOKED : Cause.SUPERSEDED);
            }
        }
    }
}
