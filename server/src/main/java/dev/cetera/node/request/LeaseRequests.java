package dev.cetera.node.request;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.LeaseLeasesResponse;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeResponse;
import dev.cetera.api.etcdserverpb.LeaseStatus;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.auth.Authorization;
import dev.cetera.node.Answer;
import dev.cetera.node.Caller;
import dev.cetera.node.LongWork;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.spi.Peers;
import java.util.List;

/// What clients ask about leases. Shared: it has no state.
final class LeaseRequests {
    private final Engine engine;
    private final Requests requests;
    private final LongWork work;
    private final OtherMembers others;

    LeaseRequests(Engine engine, Requests requests, LongWork work) {
        this.engine = engine;
        this.requests = requests;
        this.work = work;
        this.others = new OtherMembers(engine);
    }

    void grant(Door door, LeaseGrantRequest request, Answer<LeaseGrantResponse> answer) {
        var complete = request.getID() != 0
                ? request
                : request.toBuilder().setID(engine.newLeaseId()).build();
        var entry = InternalRaftRequest.newBuilder().setLeaseGrant(complete);
        if (complete.getID() > 0 && complete.getID() < Long.MAX_VALUE) {
            requests.propose(door, entry, LeaseGrantResponse.class, answer);
        } else {
            requests.enter(
                    door, needs -> needs.request(entry), answer, _ -> proposeUnlessForgotten(door, entry, answer));
        }
    }

    /// A lease that a member forgets when it starts leaves its keys there when it ends. Only members that answer
    /// count, or nobody could have such a lease while one is down.
    private void proposeUnlessForgotten(
            Door door, InternalRaftRequest.Builder grant, Answer<LeaseGrantResponse> answer) {
        var _ = others.any(Peers.Versions::forgetsLeases).thenAccept(any -> {
            if (any) {
                answer.refused(Refusal.LEASE_ID_NEEDS_NEWER_MEMBERS);
            } else {
                requests.propose(door, grant, LeaseGrantResponse.class, answer);
            }
        });
    }

    void revoke(Door door, LeaseRevokeRequest request, Answer<LeaseRevokeResponse> answer) {
        requests.propose(
                door, InternalRaftRequest.newBuilder().setLeaseRevoke(request), LeaseRevokeResponse.class, answer);
    }

    /// etcd 3.3 looks at no token here, and its clients get no new one only to renew: were theirs refused when it
    /// has ended, they would lose their leases.
    void renew(Door door, long leaseId, Answer<LeaseKeepAliveResponse> answer) {
        if (door.caller() instanceof Caller.Unknown) {
            renew(leaseId, answer);
        } else {
            var now = new Door(door.machine(), door.caller().ofNow());
            requests.enter(now, needs -> needs.leaseRenew(leaseId), answer, _ -> renew(leaseId, answer));
        }
    }

    private void renew(long leaseId, Answer<LeaseKeepAliveResponse> answer) {
        var response = LeaseKeepAliveResponse.newBuilder()
                .setID(leaseId)
                .setHeader(ResponseHeader.newBuilder()
                        .setRevision(engine.machine().store().view().revision()));
        engine.renew(
                leaseId,
                Answer.onTheWayTo(
                        answer, seconds -> answer.done(response.setTTL(seconds).build())));
    }

    /// The keys are looked at when they are known, which only the leader may do.
    void timeToLive(Door door, LeaseTimeToLiveRequest request, Answer<LeaseTimeToLiveResponse> answer) {
        Answer<LeaseTimeToLiveResponse> known = Answer.onTheWayTo(
                answer,
                response -> requests.enter(
                        door, needs -> needs.leasedKeys(keys(response)), answer, _ -> answer.done(response)));
        requests.enter(door, Authorization::somebody, answer, _ -> engine.timeToLive(request, known));
    }

    private static List<byte[]> keys(LeaseTimeToLiveResponse response) {
        return response.getKeysList().stream().map(ByteString::toByteArray).toList();
    }

    /// There may be very many leases, and they are all gone through even for a caller who may not know them: a
    /// worker does it, as the caller's thread may be an event loop.
    void list(Door door, Answer<LeaseLeasesResponse> answer) {
        work.later(answer, () -> listNow(door, answer));
    }

    /// Whoever knows a lease can end it, so all their keys must be the caller's to read.
    private void listNow(Door door, Answer<LeaseLeasesResponse> answer) {
        var leases = engine.machine().leases();
        door.enter(
                needs -> needs.leasedKeys(() -> leases.list().stream()
                        .flatMap(id -> leases.keys(id).stream())
                        .iterator()),
                answer,
                () -> list(answer));
    }

    private void list(Answer<LeaseLeasesResponse> answer) {
        var response = LeaseLeasesResponse.newBuilder();
        for (long id : engine.machine().leases().list()) {
            response.addLeases(LeaseStatus.newBuilder().setID(id));
        }
        answer.done(response.build());
    }
}
