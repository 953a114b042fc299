package dev.cetera.lab.sim.network;

import dev.cetera.api.Refusal;
import dev.cetera.api.ceterapb.JoinRequest;
import dev.cetera.api.ceterapb.JoinResponse;
import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.cluster.Member;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.node.Callback;
import dev.cetera.node.ForwarderTerm;
import dev.cetera.node.JoinCredentials;
import dev.cetera.node.Progress;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.PeerException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Sends one member's requests to its peers. Requests and responses cross the simulated network like raft messages, and
/// can be lost in the same way. Confined to the simulation thread.
public final class SimPeerClient implements PeerClient {
    private static final long TIMEOUT = EventQueue.SECOND;

    private final Host sender;
    private final int incarnation;
    private final Network network;
    private final JoinCredentials credentials;

    public SimPeerClient(Host sender, Network network) {
        this(sender, network, JoinCredentials.NOT_NEEDED);
    }

    public SimPeerClient(Host sender, Network network, JoinCredentials credentials) {
        this.credentials = credentials;
        this.sender = sender;
        this.incarnation = sender.incarnation();
        this.network = network;
    }

    /// Runs on the target host; the result it completes with is sent back.
    @FunctionalInterface
    private interface PeerRequest<T> {
        void send(Host peer, CompletableFuture<T> response);
    }

    /// Sends a request that only a running member serves.
    private <T> CompletableFuture<T> send(String url, PeerRequest<T> peerRequest) {
        return sendToProcess(url, (peer, response) -> {
            if (peer.isUp()) {
                peerRequest.send(peer, response);
            } else {
                response.completeExceptionally(new PeerException(url + " has not joined its cluster yet"));
            }
        });
    }

    private <T> CompletableFuture<T> sendToProcess(String url, PeerRequest<T> peerRequest) {
        if (!sender.isRunning()) {
            return sendSynchronously(url, peerRequest);
        }
        var result = new CompletableFuture<T>();
        sender.schedule(
                incarnation, TIMEOUT, () -> result.completeExceptionally(new PeerException("no answer from " + url)));
        var peer = network.hostAt(url);
        if (peer == null || !network.canReach(sender, peer)) {
            return result;
        }
        int targetIncarnation = peer.incarnation();
        peer.schedule(targetIncarnation, network.delay(sender, peer), () -> {
            var response = new CompletableFuture<T>();
            var _ = response.whenComplete((value, error) -> sendResponse(peer, result, value, error));
            peerRequest.send(peer, response);
        });
        return result;
    }

    /// Sends a request synchronously. A starting member blocks on the response, so no simulation time can pass.
    private <T> CompletableFuture<T> sendSynchronously(String url, PeerRequest<T> peerRequest) {
        var peer = network.hostAt(url);
        if (peer == null || peer == sender || !network.canCall(sender, peer)) {
            return CompletableFuture.failedFuture(new PeerException("no answer from " + url));
        }
        var response = new CompletableFuture<T>();
        peerRequest.send(peer, response);
        return response;
    }

    private <T> void sendResponse(
            Host peer, CompletableFuture<T> result, @Nullable T value, @Nullable Throwable error) {
        if (!network.canReach(peer, sender)) {
            return;
        }
        sender.schedule(incarnation, network.delay(peer, sender), () -> {
            if (error != null) {
                result.completeExceptionally(error);
            } else {
                result.complete(value);
            }
        });
    }

    @Override
    public CompletableFuture<Versions> versions(Member member) {
        var result = versionsAt(member.peerUrls().getFirst());
        for (var url : member.peerUrls().subList(1, member.peerUrls().size())) {
            result = result.exceptionallyCompose(_ -> versionsAt(url));
        }
        return result;
    }

    private CompletableFuture<Versions> versionsAt(String peerUrl) {
        return send(peerUrl, (peer, response) -> {
            // Omit the program name, so that members propose plaintext passwords, as the reference log expects.
            response.complete(peer.state().versions().withProgram(""));
        });
    }

    @Override
    public CompletableFuture<ClusterView> members(String peerUrl) {
        return send(
                peerUrl,
                (peer, response) -> response.complete(new ClusterView(
                        peer.state().clusterId(), peer.state().membership().members())));
    }

    @Override
    public CompletableFuture<Boolean> hasRemoved(String peerUrl, long memberId) {
        return send(
                peerUrl,
                (peer, response) -> response.complete(peer.state().membership().isRemoved(memberId)));
    }

    @Override
    public CompletableFuture<Long> renew(Member leader, long lease, ForwarderTerm forwarder) {
        return send(
                leader.peerUrls().getFirst(),
                (peer, response) -> peer.engine()
                        .tasks()
                        .renewAsPrimary(lease, forwarder, callbackFor(response, response::complete)));
    }

    private static <T, R> Callback<T> callbackFor(CompletableFuture<R> response, Consumer<T> action) {
        return new Callback<>() {
            @Override
            public void onSuccess(T value) {
                action.accept(value);
            }

            @Override
            public void onError(Refusal error) {
                response.completeExceptionally(new PeerException(error.text()));
            }
        };
    }

    @Override
    public CompletableFuture<LeaseTimeToLiveResponse> timeToLive(Member leader, LeaseTimeToLiveRequest request) {
        return send(
                leader.peerUrls().getFirst(),
                (peer, response) -> peer.engine()
                        .tasks()
                        .awaitApplied(callbackFor(
                                response,
                                _ -> peer.engine()
                                        .tasks()
                                        .leaseRouter()
                                        .localTimeToLive(request, callbackFor(response, response::complete)))));
    }

    @Override
    public CompletableFuture<List<Member>> promote(Member leader, long learner, @Nullable String token) {
        return send(
                leader.peerUrls().getFirst(),
                (peer, response) -> peer.node().promoteAsLeader(learner, token, new Callback<>() {
                    @Override
                    public void onSuccess(List<Member> members) {
                        response.complete(members);
                    }

                    @Override
                    public void onError(Refusal error) {
                        response.completeExceptionally(new PeerException(error.text(), error));
                    }
                }));
    }

    @Override
    public CompletableFuture<HashKVResponse> hashKv(Member member, long revision) {
        return fetchHash(member, revision, true);
    }

    /// Reports the real hash. The wrong ones are meant for etcd's checks, and would withdraw a healthy member.
    @Override
    public CompletableFuture<HashKVResponse> hashKv(Member member, long revision, long timeoutNanos) {
        return fetchHash(member, revision, false);
    }

    private CompletableFuture<HashKVResponse> fetchHash(Member member, long revision, boolean mayBeWrong) {
        return send(member.peerUrls().getFirst(), (peer, response) -> {
            var localNode = peer.node();
            localNode.hashKv(revision, callbackFor(response, hash -> {
                var header = ResponseHeader.newBuilder().setRevision(localNode.revision());
                response.complete(hash.toBuilder()
                        .setHeader(header)
                        .setHash(mayBeWrong ? peer.reportedHash(hash.getHash()) : hash.getHash())
                        .build());
            }));
        });
    }

    @Override
    public CompletableFuture<Progress> progress(Member member) {
        return send(member.peerUrls().getFirst(), (peer, response) -> {
            if (peer.state().memberId() != member.id()) {
                return;
            }
            // As in etcd's metrics, the index and the revisions are sampled at different times, in either order.
            var first = peer.state().progress();
            peer.schedule(peer.incarnation(), network.delay(peer, sender), () -> {
                var second = peer.state().progress();
                response.complete(
                        first.index() % 2 == 0
                                ? new Progress(second.index(), first.revision(), first.authRevision())
                                : new Progress(first.index(), second.revision(), second.authRevision()));
            });
        });
    }

    @Override
    public CompletableFuture<MemberReport> report(String peerUrl) {
        return sendToProcess(peerUrl, (peer, response) -> {
            var joiner = peer.joiner();
            response.complete(joiner == null ? peer.node().report() : joiner.report());
        });
    }

    @Override
    public CompletableFuture<Void> announce(String peerUrl, List<String> ownUrls) {
        return sendToProcess(peerUrl, (peer, response) -> {
            var joiner = peer.joiner();
            if (joiner != null) {
                joiner.addKnownUrls(ownUrls);
            }
            response.complete(null);
        });
    }

    @Override
    public CompletableFuture<JoinResponse> join(String peerUrl, JoinRequest request) {
        return send(
                peerUrl,
                (peer, response) -> peer.node().join(request, credentials, callbackFor(response, response::complete)));
    }
}
