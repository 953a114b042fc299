package dev.cetera.client;

import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.api.etcdserverpb.MemberPromoteRequest;
import dev.cetera.api.etcdserverpb.MemberRemoveRequest;
import dev.cetera.api.etcdserverpb.MemberUpdateRequest;
import dev.cetera.client.call.RetryPolicy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// The Cluster service: lists and changes the membership. Methods block, like those of [KV].
public final class Cluster {
    private final CallInvoker calls;

    Cluster(CallInvoker calls) {
        this.calls = calls;
    }

    /// A cluster member.
    ///
    /// @param id the member ID, unsigned
    /// @param name empty until the member has started for the first time
    public record Member(long id, String name, List<String> peerUrls, List<String> clientUrls, Role role) {
        public Member {
            peerUrls = List.copyOf(peerUrls);
            clientUrls = List.copyOf(clientUrls);
        }
    }

    /// Whether a member votes or is a learner.
    public enum Role {
        VOTER,
        LEARNER
    }

    /// The members of the cluster.
    public record ListResponse(Header header, List<Member> members) {
        public ListResponse {
            members = List.copyOf(members);
        }
    }

    /// The added member, and all members of the cluster.
    public record AddResponse(Header header, Member member, List<Member> members) {
        public AddResponse {
            members = List.copyOf(members);
        }
    }

    /// Returns the asynchronous form of this service.
    public Async async() {
        return new Async();
    }

    /// Returns a view that applies `timeout` to each call.
    public Cluster within(Duration timeout) {
        return new Cluster(calls.within(timeout));
    }

    /// Lists the members with a linearizable read, which needs a quorum. etcd before 3.5 reads locally instead.
    public ListResponse list() {
        return CallInvoker.await(async().list());
    }

    /// Lists the members as one member knows them. This works without a quorum, and the result may be stale.
    public ListResponse listSerializable() {
        return CallInvoker.await(async().listSerializable());
    }

    /// Adds a voting member with the given peer URLs.
    public AddResponse add(List<String> peerUrls) {
        return CallInvoker.await(async().add(peerUrls, Role.VOTER));
    }

    /// Adds a learner. Requires a cluster version that supports learners.
    public AddResponse addLearner(List<String> peerUrls) {
        return CallInvoker.await(async().add(peerUrls, Role.LEARNER));
    }

    /// Removes a member.
    public ListResponse remove(long id) {
        return CallInvoker.await(async().remove(id));
    }

    /// Replaces the peer URLs of a member.
    public ListResponse update(long id, List<String> peerUrls) {
        return CallInvoker.await(async().update(id, peerUrls));
    }

    /// Promotes a learner to a voting member. Requires a cluster version that supports learners.
    public ListResponse promote(long id) {
        return CallInvoker.await(async().promote(id));
    }

    /// The asynchronous form of [Cluster].
    public final class Async {
        private Async() {}

        /// The asynchronous form of [Cluster#list].
        public CompletableFuture<ListResponse> list() {
            return list(MemberListRequest.newBuilder().setLinearizable(true).build());
        }

        /// The asynchronous form of [Cluster#listSerializable].
        public CompletableFuture<ListResponse> listSerializable() {
            return list(MemberListRequest.getDefaultInstance());
        }

        private CompletableFuture<ListResponse> list(MemberListRequest request) {
            return calls.call(
                    ClusterGrpc.getMemberListMethod(),
                    request,
                    RetryPolicy.ALWAYS,
                    response ->
                            new ListResponse(Protos.header(response.getHeader()), members(response.getMembersList())));
        }

        /// Adds a voting member or a learner with the given peer URLs.
        public CompletableFuture<AddResponse> add(List<String> peerUrls, Role role) {
            return calls.call(
                    ClusterGrpc.getMemberAddMethod(),
                    MemberAddRequest.newBuilder()
                            .addAllPeerURLs(peerUrls)
                            .setIsLearner(role == Role.LEARNER)
                            .build(),
                    RetryPolicy.IF_NOT_SENT,
                    response -> new AddResponse(
                            Protos.header(response.getHeader()),
                            member(response.getMember()),
                            members(response.getMembersList())));
        }

        /// The asynchronous form of [Cluster#remove].
        public CompletableFuture<ListResponse> remove(long id) {
            return calls.call(
                    ClusterGrpc.getMemberRemoveMethod(),
                    MemberRemoveRequest.newBuilder().setID(id).build(),
                    RetryPolicy.IF_NOT_SENT,
                    response ->
                            new ListResponse(Protos.header(response.getHeader()), members(response.getMembersList())));
        }

        /// The asynchronous form of [Cluster#update].
        public CompletableFuture<ListResponse> update(long id, List<String> peerUrls) {
            return calls.call(
                    ClusterGrpc.getMemberUpdateMethod(),
                    MemberUpdateRequest.newBuilder()
                            .setID(id)
                            .addAllPeerURLs(peerUrls)
                            .build(),
                    RetryPolicy.IF_NOT_SENT,
                    response ->
                            new ListResponse(Protos.header(response.getHeader()), members(response.getMembersList())));
        }

        /// The asynchronous form of [Cluster#promote].
        public CompletableFuture<ListResponse> promote(long id) {
            return calls.call(
                    ClusterGrpc.getMemberPromoteMethod(),
                    MemberPromoteRequest.newBuilder().setID(id).build(),
                    RetryPolicy.IF_NOT_SENT,
                    response ->
                            new ListResponse(Protos.header(response.getHeader()), members(response.getMembersList())));
        }
    }

    private static Member member(dev.cetera.api.etcdserverpb.Member member) {
        return new Member(
                member.getID(),
                member.getName(),
                member.getPeerURLsList(),
                member.getClientURLsList(),
                member.getIsLearner() ? Role.LEARNER : Role.VOTER);
    }

    private static List<Member> members(List<dev.cetera.api.etcdserverpb.Member> members) {
        return members.stream().map(Cluster::member).toList();
    }
}
