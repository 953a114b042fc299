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
    private static final long VERSION_NANOS = 1_000_000_000L;

    /// The outcome of the query.
    sealed interface Result {}

    record Found(ClusterView view) implements Result {}

    /// No URL returned the cluster.
    ///
    /// @param whyNot the error for each URL, in the order tried
    record NotFound(List<String> whyNot) implements Result {}

    private final PeerClient peerClient;

    RemoteCluster(PeerClient peerClient) {
        this.peerClient = peerClient;
    }

    /// Queries the URLs in turn until one responds.
    ///
    /// @param nanos the timeout for each URL
    Result ask(List<String> urls, long nanos) throws StartException {
        var whyNot = new ArrayList<String>();
        for (var url : urls) {
            try {
                return new Found(await(peerClient.members(url), nanos));
            } catch (PeerException failed) {
                // Errors other than timeouts already have the complete log message.
                whyNot.add(
                        failed.getCause() instanceof TimeoutException
                                ? "could not get cluster response from " + url + ": " + failed.getMessage()
                                : failed.getMessage());
            }
        }
        return new NotFound(whyNot);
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
                responses.add(await(response, VERSION_NANOS));
            } catch (PeerException failed) {
                LOG.debug("a member did not report its version: " + failed.getMessage());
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
                var _ = await(pending.get(i), VERSION_NANOS);
            } catch (PeerException _) {
                continue;
            }
            boolean isForeign = ask(members.get(i).peerUrls(), VERSION_NANOS) instanceof Found(var view)
                    && view.clusterId() != clusterId;
            running += isForeign ? 0 : 1;
        }
        return running;
    }

    /// Waits for a response.
    ///
    /// @throws PeerException if the request fails or times out
    /// @throws StartException if the thread is interrupted
    static <T> T await(CompletableFuture<T> future, long nanos) throws PeerException, StartException {
        try {
            return future.get(nanos, TimeUnit.NANOSECONDS);
        } catch (TimeoutException late) {
            throw new PeerException("request timed out", late);
        } catch (ExecutionException failed) {
            var cause = failed.getCause();
            throw new PeerException(String.valueOf(cause == null ? failed.getMessage() : cause.getMessage()), failed);
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            throw new StartException("interrupted while querying the other members", stopped);
        }
    }

    static void logFailures(NotFound found) {
        found.whyNot().forEach(LOG::warning);
    }
}
