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

    /// See [Candidate#gracePeriodElapsed].
    private static final int GRACE_PERIOD_ELECTIONS = 10;

    private record Pending(String name, List<String> peerUrls, long firstRequestNanos, long lastRequestNanos) {}

    private final MemberState state;
    private final Consensus consensus;
    private final PasswordHasher passwordHasher;
    private final TimeSource time;
    private final BlockingExecutor passwordExecutor;

    @GuardedBy("this")
    private final Map<Long, Pending> pending = new LinkedHashMap<>();

    JoinRequests(
            MemberState state,
            Consensus consensus,
            PasswordHasher passwordHasher,
            TimeSource time,
            BlockingExecutor passwordExecutor) {
        this.state = state;
        this.consensus = consensus;
        this.passwordHasher = passwordHasher;
        this.time = time;
        this.passwordExecutor = passwordExecutor;
    }

    /// Records a valid and authorized request.
    ///
    /// @param callback receives the reason for a permanent refusal, or an empty string
    void add(JoinRequest request, JoinCredentials credentials, Callback<String> callback) {
        if (request.getID() == 0
                || request.getClusterID() == 0
                || request.toBuilder().clearCertificates().build().getSerializedSize() > MAX_REQUEST_BYTES
                || request.getCertificatesCount() > MAX_CERTIFICATES) {
            callback.onSuccess("a join request needs a member ID and a cluster ID, and may have at most "
                    + MAX_REQUEST_BYTES + " bytes and " + MAX_CERTIFICATES + " certificates");
            return;
        }
        if (request.getClusterID() != state.clusterId()) {
            // Not a permanent refusal: the address has changed hands since the caller's query.
            callback.onError(Refusal.NOT_CAPABLE);
            return;
        }
        List<String> urls;
        try {
            urls = PeerUrls.parse(request.getPeerURLsList());
        } catch (BadClusterException e) {
            callback.onSuccess("invalid peer URLs: " + Log.sanitize(String.valueOf(e.getMessage())));
            return;
        }
        Runnable accept = () -> {
            if (put(request, urls)) {
                callback.onSuccess("");
            } else {
                callback.onError(Refusal.TOO_MANY_REQUESTS);
            }
        };
        if (credentials.hasPeerCertificate()) {
            accept.run();
        } else {
            // A member that lags may not know that authentication has been enabled.
            consensus.linearize(Callback.andThen(callback, _ -> authorize(request, credentials, callback, accept)));
        }
    }

    private void authorize(
            JoinRequest request, JoinCredentials credentials, Callback<String> callback, Runnable accept) {
        var auth = state.machine().authStore().current();
        if (!auth.isEnabled()) {
            passwordExecutor.submit(callback, () -> {
                var rejection = credentials.clientRejection().get();
                if (rejection.isEmpty()) {
                    accept.run();
                } else {
                    callback.onSuccess(
                            "the client port requires a certificate and the peer port does not verify any; set"
                                    + " --cert-file or --client-cert-file to one that the client port accepts, or use"
                                    + " 'member add' (" + rejection.replaceAll("\\p{Cc}", "?") + ")");
                }
            });
        } else if (request.getUser().isEmpty()) {
            callback.onSuccess(
                    "authentication is enabled and the peer port does not verify certificates; set --join-user"
                            + " and --join-password to a user with the role root");
        } else {
            passwordExecutor.submit(callback, () -> {
                var hash = auth.passwordHash(request.getUser());
                if (hash != null
                        && passwordHasher.matches(hash, request.getPassword())
                        && auth.isRoot(new AuthInfo(request.getUser(), auth.revision())) == null) {
                    accept.run();
                } else {
                    callback.onSuccess("--join-user and --join-password are not those of a user with the role root");
                }
            });
        }
    }

    private synchronized boolean put(JoinRequest request, List<String> urls) {
        long now = time.nanos();
        var previous = pending.get(request.getID());
        if (previous == null && pending.size() >= MAX_CANDIDATES) {
            return false;
        }
        boolean isRepeat = previous != null
                && previous.name().equals(request.getName())
                && previous.peerUrls().equals(urls);
        pending.put(
                request.getID(),
                new Pending(
                        request.getName(),
                        urls,
                        previous != null && isRepeat ? previous.firstRequestNanos() : now,
                        now));
        return true;
    }

    /// Returns the candidates that still wait, unconfirmed, in the order of their first requests.
    synchronized List<Candidate> candidates() {
        long now = time.nanos();
        long electionNanos = state.config().electionNanos();
        pending.entrySet()
                .removeIf(entry -> now - entry.getValue().lastRequestNanos() > EXPIRY_ELECTIONS * electionNanos
                        || state.membership().member(entry.getKey()) != null);
        var candidates = new ArrayList<Candidate>();
        pending.forEach((id, request) -> candidates.add(new Candidate(
                id,
                request.name(),
                request.peerUrls(),
                false,
                now - request.firstRequestNanos() >= GRACE_PERIOD_ELECTIONS * electionNanos)));
        return candidates;
    }
}
