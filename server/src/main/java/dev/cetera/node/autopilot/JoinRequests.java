package dev.cetera.node.autopilot;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.api.Refusal;
import dev.cetera.api.ceterapb.JoinRequest;
import dev.cetera.auth.AuthInfo;
import dev.cetera.auth.PasswordHasher;
import dev.cetera.cluster.BadClusterException;
import dev.cetera.cluster.PeerUrls;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.Callback;
import dev.cetera.node.JoinCredentials;
import dev.cetera.node.engine.Consensus;
import dev.cetera.node.engine.MemberState;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Validates and authorizes join requests, and keeps those that are still being repeated. Thread-safe.
final class JoinRequests {
    private static final int MAX_CANDIDATES = 32;
    private static final int MAX_REQUEST_BYTES = 8 << 10;
    private static final int MAX_CERTIFICATES = 16;

    /// How long a request stays valid without being repeated, in election timeouts.
    private static final int EXPIRY_ELECTIONS = 5;

    /// See [Candidate#patient].
    private static final int PATIENCE_ELECTIONS = 10;

    private record Pending(String name, List<String> peerUrls, boolean identified, long firstNanos, long lastNanos) {}

    private final MemberState state;
    private final Consensus consensus;
    private final PasswordHasher passwordHasher;
    private final TimeSource time;
    private final BlockingExecutor passwords;

    @GuardedBy("this")
    private final Map<Long, Pending> pending = new LinkedHashMap<>();

    JoinRequests(
            MemberState state,
            Consensus consensus,
            PasswordHasher passwordHasher,
            TimeSource time,
            BlockingExecutor passwords) {
        this.state = state;
        this.consensus = consensus;
        this.passwordHasher = passwordHasher;
        this.time = time;
        this.passwords = passwords;
    }

    /// Records a valid and authorized request.
    ///
    /// @param callback receives the reason for a permanent refusal, or an empty string
    void add(JoinRequest request, JoinCredentials credentials, Callback<String> callback) {
        if (request.getID() == 0
                || request.toBuilder().clearCertificates().build().getSerializedSize() > MAX_REQUEST_BYTES
                || request.getCertificatesCount() > MAX_CERTIFICATES) {
            callback.done("a join request needs an ID, and may have at most " + MAX_REQUEST_BYTES + " bytes and "
                    + MAX_CERTIFICATES + " certificates");
            return;
        }
        if (request.getClusterID() != 0 && request.getClusterID() != state.clusterId()) {
            // Not a permanent refusal: the address has changed hands since the caller's query.
            callback.refused(Refusal.NOT_CAPABLE);
            return;
        }
        List<String> urls;
        try {
            urls = PeerUrls.parse(request.getPeerURLsList());
        } catch (BadClusterException bad) {
            callback.done("invalid peer URLs: " + Log.shown(String.valueOf(bad.getMessage())));
            return;
        }
        Runnable accept = () -> {
            if (put(request, urls)) {
                callback.done("");
            } else {
                callback.refused(Refusal.TOO_MANY_REQUESTS);
            }
        };
        if (credentials.peerCertificate()) {
            accept.run();
        } else {
            // A member that lags may not know that authentication has been enabled.
            consensus.linearize(Callback.onTheWayTo(callback, _ -> authorize(request, credentials, callback, accept)));
        }
    }

    private void authorize(
            JoinRequest request, JoinCredentials credentials, Callback<String> callback, Runnable accept) {
        var auth = state.machine().accounts().now();
        if (!auth.enabled()) {
            passwords.later(callback, () -> {
                var rejection = credentials.clientRejection().get();
                if (rejection.isEmpty()) {
                    accept.run();
                } else {
                    callback.done("the client port requires a certificate and the peer port does not verify any; set"
                            + " --cert-file or --client-cert-file to one that the client port accepts, or use"
                            + " 'member add' (" + rejection.replaceAll("\\p{Cc}", "?") + ")");
                }
            });
        } else if (request.getUser().isEmpty()) {
            callback.done("authentication is enabled and the peer port does not verify certificates; set --join-user"
                    + " and --join-password to a user with the role root");
        } else {
            passwords.later(callback, () -> {
                var hash = auth.passwordHash(request.getUser());
                if (hash != null
                        && passwordHasher.matches(hash, request.getPassword())
                        && auth.isRoot(new AuthInfo(request.getUser(), auth.revision())) == null) {
                    accept.run();
                } else {
                    callback.done("--join-user and --join-password are not those of a user with the role root");
                }
            });
        }
    }

    private synchronized boolean put(JoinRequest request, List<String> urls) {
        long now = time.nanos();
        var earlier = pending.get(request.getID());
        if (earlier == null && pending.size() >= MAX_CANDIDATES) {
            return false;
        }
        boolean same = earlier != null
                && earlier.name().equals(request.getName())
                && earlier.peerUrls().equals(urls);
        pending.put(
                request.getID(),
                new Pending(
                        request.getName(),
                        urls,
                        request.getClusterID() != 0,
                        earlier != null && same ? earlier.firstNanos() : now,
                        now));
        return true;
    }

    /// Returns the candidates that still wait, unconfirmed, in the order of their first requests.
    synchronized List<Candidate> candidates() {
        long now = time.nanos();
        long election = state.config().electionNanos();
        pending.entrySet()
                .removeIf(entry -> now - entry.getValue().lastNanos() > EXPIRY_ELECTIONS * election
                        || state.membership().member(entry.getKey()) != null);
        var candidates = new ArrayList<Candidate>();
        pending.forEach((id, request) -> candidates.add(new Candidate(
                id,
                request.name(),
                request.peerUrls(),
                false,
                now - request.firstNanos() >= PATIENCE_ELECTIONS * election,
                request.identified())));
        return candidates;
    }
}
