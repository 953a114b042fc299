package dev.cetera.node.request;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.api.etcdserverpb.MemberAddResponse;
import dev.cetera.api.etcdserverpb.MemberRemoveRequest;
import dev.cetera.api.etcdserverpb.MemberRemoveResponse;
import dev.cetera.api.etcdserverpb.MemberUpdateRequest;
import dev.cetera.api.etcdserverpb.MemberUpdateResponse;
import dev.cetera.cluster.BadClusterException;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.Members;
import dev.cetera.cluster.Membership;
import dev.cetera.cluster.MembershipRefusal;
import dev.cetera.cluster.PeerUrls;
import dev.cetera.config.Clustering.Caution;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.Callback;
import dev.cetera.node.engine.MemberState;
import dev.cetera.node.raft.Capabilities;
import dev.cetera.node.raft.ConfChangeResult;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.raft.ConfChange;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Handles membership changes. Each is checked locally, proposed, and then validated again, identically on every
/// member, when it is applied.
///
/// Thread-safe; no method blocks.
record MemberRequests(
        MemberState state, RaftRequests requests, MemberConfig config, RaftTransport transport, TimeSource time) {

    static List<Member> toProtoList(Membership membership) {
        return membership.members().stream().map(MemberRequests::toProto).toList();
    }

    static Member toProto(dev.cetera.cluster.Member member) {
        return Member.newBuilder()
                .setID(member.id())
                .setName(member.name())
                .addAllPeerURLs(member.peerUrls())
                .addAllClientURLs(member.clientUrls())
                .setIsLearner(member.learner())
                .build();
    }

    void add(Authorizer authorizer, MemberAddRequest request, Callback<MemberAddResponse> callback) {
        List<String> urls;
        try {
            urls = PeerUrls.parse(request.getPeerURLsList());
        } catch (BadClusterException _) {
            callback.onError(Refusal.BAD_MEMBER_URLS);
            return;
        }
        long id = MemberId.ofAddedMember(urls, time.unixNanos() / 1_000_000_000);
        var newMember = new dev.cetera.cluster.Member(id, urls, "", List.of(), request.getIsLearner());
        var refusal = request.getIsLearner() ? capabilities().checkLearners() : null;
        if (refusal == null) {
            refusal = checkIfStrict(() -> reconfigCheck().checkAdd(newMember, state.release()));
        }
        propose(
                authorizer,
                refusal,
                requestId -> Members.add(requestId, newMember),
                callback,
                membership -> callback.onSuccess(MemberAddResponse.newBuilder()
                        .setMember(toProto(newMember))
                        .addAllMembers(toProtoList(membership))
                        .build()));
    }

    void remove(Authorizer authorizer, MemberRemoveRequest request, Callback<MemberRemoveResponse> callback) {
        propose(
                authorizer,
                checkIfStrict(() -> reconfigCheck().checkRemove(request.getID())),
                requestId -> Members.remove(requestId, request.getID()),
                callback,
                membership -> callback.onSuccess(MemberRemoveResponse.newBuilder()
                        .addAllMembers(toProtoList(membership))
                        .build()));
    }

    /// Updates a member's peer URLs. Unlike etcd, this rejects malformed URLs, because they would crash etcd members.
    void update(Authorizer authorizer, MemberUpdateRequest request, Callback<MemberUpdateResponse> callback) {
        var urls = new ArrayList<String>();
        try {
            for (var url : request.getPeerURLsList()) {
                urls.addAll(PeerUrls.parse(List.of(url)));
            }
        } catch (BadClusterException _) {
            urls.clear();
        }
        boolean isMember = state.membership().member(request.getID()) != null;
        var refusal = isMember ? Refusal.BAD_MEMBER_URLS : Refusal.MEMBER_NOT_FOUND;
        propose(
                authorizer,
                urls.isEmpty() ? refusal : null,
                requestId -> state.membership().isLearner(request.getID())
                        ? Members.updateLearner(requestId, request.getID(), urls)
                        : Members.update(requestId, request.getID(), urls),
                callback,
                membership -> callback.onSuccess(MemberUpdateResponse.newBuilder()
                        .addAllMembers(toProtoList(membership))
                        .build()));
    }

    private Capabilities capabilities() {
        return new Capabilities(state.usableVersion());
    }

    private StrictReconfigCheck reconfigCheck() {
        return StrictReconfigCheck.of(state, transport, time.nanos());
    }

    private @Nullable Refusal checkIfStrict(Supplier<@Nullable Refusal> check) {
        return config.clustering().caution() == Caution.STRICT ? check.get() : null;
    }

    /// Proposes a membership change unless a local check has rejected it.
    ///
    /// @param localRefusal the error from the local checks, or null; it is returned even without a quorum
    private void propose(
            Authorizer authorizer,
            @Nullable Refusal localRefusal,
            LongFunction<ConfChange> change,
            Callback<?> callback,
            Consumer<Membership> onApplied) {
        if (localRefusal != null) {
            callback.onError(localRefusal);
            return;
        }
        requests.reconfigure(authorizer, change, confChangeCallback(callback, onApplied));
    }

    /// Passes the membership after a change to `onApplied`, and any failure to `callback`.
    static Callback<ConfChangeResult> confChangeCallback(Callback<?> callback, Consumer<Membership> onApplied) {
        return Callback.andThen(callback, outcome -> {
            switch (outcome) {
                case ConfChangeResult.Applied(var membership) -> onApplied.accept(membership);
                case ConfChangeResult.Rejected(var reason) -> callback.onError(toRefusal(reason));
            }
        });
    }

    private static Refusal toRefusal(MembershipRefusal reason) {
        return switch (reason) {
            case ID_REMOVED, ID_NOT_FOUND -> Refusal.MEMBER_NOT_FOUND;
            case ID_EXISTS -> Refusal.MEMBER_EXISTS;
            case PEER_URL_EXISTS -> Refusal.PEER_URL_EXISTS;
            case NOT_A_LEARNER -> Refusal.MEMBER_NOT_LEARNER;
            case TOO_MANY_LEARNERS -> Refusal.TOO_MANY_LEARNERS;
        };
    }
}
