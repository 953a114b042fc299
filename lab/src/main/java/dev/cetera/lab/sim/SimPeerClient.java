package dev.cetera.lab.sim;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.cluster.Member;
import dev.cetera.node.Callback;
import dev.cetera.node.Progress;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.PeerException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Sends one member's requests to its peers. Requests and responses cross the simulated network like raft messages, and
/// can be lost in the same way. Confined to the simulation thread.
final class SimPeerClient implements PeerClient {
    private static final long GIVES_UP = EventQueue.SECOND;

    private final Host asking;
    private final int life;
    private final Network network;

    SimPeerClient(Host asking, Network network) {
        this.asking = asking;
        this.life = asking.life();
        this.network = network;
    }

    /// Runs on the target host; the result it completes with is sent back.
    @FunctionalInterface
    private interface PeerRequest<T> {
        void ask(Host asked, CompletableFuture<T> answer);
    }

    private <T> CompletableFuture<T> ask(String url, PeerRequest<T> peerRequest) {
        if (!asking.isUp()) {
            return askAtOnce(url, peerRequest);
        }
        var result = new CompletableFuture<T>();
        asking.soon(life, GIVES_UP, () -> result.completeExceptionally(new PeerException("no answer from " + url)));
        var asked = network.at(url);
        if (asked == null || !network.connects(asking, asked)) {
            return result;
        }
        int target = asked.life();
        asked.soon(target, network.delay(asking, asked), () -> {
            var answer = new CompletableFuture<T>();
            var _ = answer.whenComplete((value, failed) -> travel(asked, result, value, failed));
            peerRequest.ask(asked, answer);
        });
        return result;
    }

    /// Sends a request synchronously. A starting member blocks on the response, so no simulation time can pass.
    private <T> CompletableFuture<T> askAtOnce(String url, PeerRequest<T> peerRequest) {
        var asked = network.at(url);
        if (asked == null || asked == asking || !network.connects(asking, asked)) {
            return CompletableFuture.failedFuture(new PeerException("no answer from " + url));
        }
        var answer = new CompletableFuture<T>();
        peerRequest.ask(asked, answer);
        return answer;
    }

    private <T> void travel(Host asked, CompletableFuture<T> result, @Nullable T value, @Nullable Throwable failed) {
        if (!network.connects(asked, asking)) {
            return;
        }
        asking.soon(life, network.delay(asked, asking), () -> {
            if (failed != null) {
                result.completeExceptionally(failed);
            } else {
                result.complete(value);
            }
        });
    }

    @Override
    public CompletableFuture<Versions> versions(Member member) {
        return ask(member.peerUrls().getFirst(), (asked, answer) -> {
            // Omit the program name, so that members propose plaintext passwords, as the reference log expects.
            var own = asked.engine().versions();
            answer.complete(new Versions(own.server(), own.cluster(), "", own.newest(), own.ready(), own.peersEtcd()));
        });
    }

    @Override
    public CompletableFuture<ClusterView> members(String peerUrl) {
        return ask(
                peerUrl,
                (asked, answer) -> answer.complete(new ClusterView(
                        asked.engine().clusterId(), asked.engine().membership().members())));
    }

    @Override
    public CompletableFuture<Long> renew(Member leader, long lease) {
        return ask(
                leader.peerUrls().getFirst(),
                (asked, answer) -> asked.engine().renewAsPrimary(lease, to(answer, answer::complete)));
    }

    private static <T, R> Callback<T> to(CompletableFuture<R> answer, Consumer<T> whenDone) {
        return new Callback<>() {
            @Override
            public void done(T value) {
                whenDone.accept(value);
            }

            @Override
            public void refused(Refusal why) {
                answer.completeExceptionally(new PeerException(why.text()));
            }
        };
    }

    @Override
    public CompletableFuture<LeaseTimeToLiveResponse> timeToLive(Member leader, LeaseTimeToLiveRequest request) {
        return ask(
                leader.peerUrls().getFirst(),
                (asked, answer) -> asked.engine()
                        .caughtUp(to(
                                answer,
                                _ -> answer.complete(
                                        asked.engine().leaseRouter().timeToLiveHere(request)))));
    }

    @Override
    public CompletableFuture<List<Member>> promote(Member leader, long learner, @Nullable String token) {
        return ask(
                leader.peerUrls().getFirst(),
                (asked, answer) -> asked.desk().promoteAsLeader(learner, token, new Callback<>() {
                    @Override
                    public void done(List<Member> members) {
                        answer.complete(members);
                    }

                    @Override
                    public void refused(Refusal why) {
                        answer.completeExceptionally(new PeerException(why.text(), why));
                    }
                }));
    }

    @Override
    public CompletableFuture<HashKVResponse> hashKv(Member member, long revision) {
        return ask(member.peerUrls().getFirst(), (asked, answer) -> {
            var localNode = asked.desk();
            localNode.hashKv(revision, to(answer, hash -> {
                var now = ResponseHeader.newBuilder().setRevision(localNode.revision());
                answer.complete(hash.toBuilder()
                        .setHeader(now)
                        .setHash(asked.told(hash.getHash()))
                        .build());
            }));
        });
    }

    @Override
    public CompletableFuture<Progress> progress(Member member) {
        return ask(member.peerUrls().getFirst(), (asked, answer) -> {
            if (asked.engine().memberId() != member.id()) {
                return;
            }
            // As in etcd's metrics, the index and the revisions are sampled at different times, in either order.
            var first = asked.engine().progress();
            asked.soon(asked.life(), network.delay(asked, asking), () -> {
                var second = asked.engine().progress();
                answer.complete(
                        first.index() % 2 == 0
                                ? new Progress(second.index(), first.revision(), first.authRevision())
                                : new Progress(first.index(), second.revision(), second.authRevision()));
            });
        });
    }
}
