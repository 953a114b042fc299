package dev.cetera.node.bootstrap;

import dev.cetera.cluster.Member;
import dev.cetera.logs.Log;
import dev.cetera.node.StartException;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.PeerClient.ClusterView;
import dev.cetera.node.spi.PeerException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Fetches a cluster's description from its members. It blocks the caller and is used only at startup.
final class RemoteCluster {
    private static final Log LOG = Log.of("etcdserver");
    private static final long VERSION_TIMEOUT_NANOS = 1_000_000_000L;

    /// The outcome of the query.
    sealed interface Result {}

    record Found(ClusterView view) implements Result {}

    /// No URL returned the cluster.
    ///
    /// @param errors the error for each URL, in the order tried
    record NotFound(List<String> errors) implements Result {}

    private final PeerClient peerClient;

    RemoteCluster(PeerClient peerClient) {
        this.peerClient = peerClient;
    }

    /// Queries the URLs in turn until one responds.
    ///
    /// @param timeoutNanos the timeout for each URL
    Result fetchCluster(List<String> urls, long timeoutNanos) throws StartException {
        var errors = new ArrayList<String>();
        for (var url : urls) {
            try {
                return new Found(await(peerClient.members(url), timeoutNanos));
            } catch (PeerException e) {
                // Errors other than timeouts already have the complete log message.
                errors.add(
                        e.getCause() instanceof TimeoutException
                                ? "could not get cluster response from " + url + ": " + e.getMessage()
                                : e.getMessage());
            }
        }
        return new NotFound(errors);
    }

    /// Requests the versions of all other members in parallel, and returns the responses that arrive in time.
    List<PeerClient.Versions> versions(List<Member> members, long self) throws StartException {
        var pending = members.stream()
                .filter(member -> member.id() != self)
                .map(peerClient::versions)
                .toList();
        var responses = new ArrayList<PeerClient.Versions>();
        for (var response : pending) {
            try {
                responses.add(await(response, VERSION_TIMEOUT_NANOS));
            } catch (PeerException e) {
                LOG.debug("a member did not report its version: " + e.getMessage());
            }
        }
        return responses;
    }

    /// Counts the members that respond, except those whose URL now belongs to another cluster. A member that is still
    /// starting reports its version but not yet its cluster, and counts.
    int countRunning(List<Member> members, long clusterId) throws StartException {
        var pending = members.stream().map(peerClient::versions).toList();
        int running = 0;
        for (int i = 0; i < members.size(); i++) {
            try {
                var _ = await(pending.get(i), VERSION_TIMEOUT_NANOS);
            } catch (PeerException _) {
                continue;
            }
            boolean isOtherCluster =
                    fetchCluster(members.get(i).peerUrls(), VERSION_TIMEOUT_NANOS) instanceof Found(var view)
                            && view.clusterId() != clusterId;
            running += isOtherCluster ? 0 : 1;
        }
        return running;
    }

    /// Waits for a response.
    ///
    /// @throws PeerException if the request fails or times out
    /// @throws StartException if the thread is interrupted
    static <T> T await(CompletableFuture<T> future, long timeoutNanos) throws PeerException, StartException {
        try {
            return future.get(timeoutNanos, TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            throw new PeerException("request timed out", e);
        } catch (ExecutionException e) {
            var cause = e.getCause();
            throw new PeerException(String.valueOf(cause == null ? e.getMessage() : cause.getMessage()), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StartException("interrupted while querying the other members", e);
        }
    }

    static void logFailures(NotFound notFound) {
        notFound.errors().forEach(LOG::warning);
    }
}
