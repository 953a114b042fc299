package dev.cetera.client;

import com.google.protobuf.ByteString;
import dev.cetera.api.v3electionpb.CampaignRequest;
import dev.cetera.api.v3electionpb.ElectionGrpc;
import dev.cetera.api.v3electionpb.LeaderRequest;
import dev.cetera.api.v3electionpb.ProclaimRequest;
import dev.cetera.api.v3electionpb.ResignRequest;
import dev.cetera.client.call.RetryPolicy;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// The server-side Election service, in which the member waits on the candidate's behalf. Methods block, like those of
/// [KV].
public final class ElectionService {
    private final CallInvoker calls;

    ElectionService(CallInvoker calls) {
        this.calls = calls;
    }

    /// The proof of leadership of an election.
    ///
    /// @param revision the create revision of the candidate's key
    public record LeaderKey(Key name, Key key, long revision, long lease) {}

    /// The response to a successful campaign.
    public record CampaignResponse(Header header, LeaderKey leader) {}

    /// The leader's key and its proclaimed value.
    public record LeaderResponse(Header header, KeyValue leader) {}

    /// The response to a request that returns only a header.
    public record DoneResponse(Header header) {}

    /// Returns the asynchronous form of this service.
    public Async async() {
        return new Async();
    }

    /// Returns a view that applies `timeout` to each call.
    public ElectionService within(Duration timeout) {
        return new ElectionService(calls.within(timeout));
    }

    /// Blocks until the caller is elected.
    ///
    /// @param lease leadership ends when this lease expires or is revoked
    public CampaignResponse campaign(Key name, long lease, Value proclamation) {
        return CallInvoker.await(async().campaign(name, lease, proclamation));
    }

    /// Updates the leader's value without a new election.
    public DoneResponse proclaim(LeaderKey leader, Value proclamation) {
        return CallInvoker.await(async().proclaim(leader, proclamation));
    }

    /// Returns the current leader. Fails with "election: no leader" if there is none.
    public LeaderResponse leader(Key name) {
        return CallInvoker.await(async().leader(name));
    }

    /// Gives up leadership, so that the next candidate is elected.
    public DoneResponse resign(LeaderKey leader) {
        return CallInvoker.await(async().resign(leader));
    }

    /// Notifies `listener` of the current leader, and then of each new leader and proclamation, on one thread at a
    /// time. Fails over to another member when one fails or is partitioned from the cluster. Updates in quick
    /// succession may be skipped, but the latest is always delivered.
    public Observing observe(Key name, Consumer<LeaderResponse> listener) {
        return new LeaderStream(calls.withoutTimeout().requiringLeader(), name, listener).start();
    }

    /// The asynchronous form of [ElectionService].
    public final class Async {
        private Async() {}

        /// The asynchronous form of [ElectionService#campaign].
        public CompletableFuture<CampaignResponse> campaign(Key name, long lease, Value proclamation) {
            return calls.call(
                    ElectionGrpc.getCampaignMethod(),
                    CampaignRequest.newBuilder()
                            .setName(outer(name))
                            .setLease(lease)
                            .setValue(proclamation.content())
                            .build(),
                    RetryPolicy.IF_NOT_SENT,
                    response -> new CampaignResponse(
                            Protos.header(response.getHeader()),
                            new LeaderKey(
                                    calls.namespace()
                                            .inner(new Key(response.getLeader().getName())),
                                    calls.namespace()
                                            .inner(new Key(response.getLeader().getKey())),
                                    response.getLeader().getRev(),
                                    response.getLeader().getLease())));
        }

        /// The asynchronous form of [ElectionService#proclaim].
        public CompletableFuture<DoneResponse> proclaim(LeaderKey leader, Value proclamation) {
            return calls.call(
                    ElectionGrpc.getProclaimMethod(),
                    ProclaimRequest.newBuilder()
                            .setLeader(toProto(leader))
                            .setValue(proclamation.content())
                            .build(),
                    RetryPolicy.IF_NOT_SENT,
                    response -> new DoneResponse(Protos.header(response.getHeader())));
        }

        /// The asynchronous form of [ElectionService#leader].
        public CompletableFuture<LeaderResponse> leader(Key name) {
            return calls.call(
                    ElectionGrpc.getLeaderMethod(),
                    LeaderRequest.newBuilder().setName(outer(name)).build(),
                    RetryPolicy.ALWAYS,
                    response -> new LeaderResponse(
                            Protos.header(response.getHeader()),
                            calls.namespace().inner(Protos.keyValue(response.getKv()))));
        }

        /// The asynchronous form of [ElectionService#resign].
        public CompletableFuture<DoneResponse> resign(LeaderKey leader) {
            return calls.call(
                    ElectionGrpc.getResignMethod(),
                    ResignRequest.newBuilder().setLeader(toProto(leader)).build(),
                    RetryPolicy.ALWAYS,
                    response -> new DoneResponse(Protos.header(response.getHeader())));
        }
    }

    private ByteString outer(Key key) {
        return calls.namespace().outer(key).content();
    }

    private dev.cetera.api.v3electionpb.LeaderKey toProto(LeaderKey leader) {
        return dev.cetera.api.v3electionpb.LeaderKey.newBuilder()
                .setName(outer(leader.name()))
                .setKey(outer(leader.key()))
                .setRev(leader.revision())
                .setLease(leader.lease())
                .build();
    }
}
