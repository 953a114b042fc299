package dev.cetera.rpc.concurrency;

import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.v3electionpb.CampaignRequest;
import dev.cetera.api.v3electionpb.CampaignResponse;
import dev.cetera.api.v3electionpb.ElectionGrpc;
import dev.cetera.api.v3electionpb.LeaderKey;
import dev.cetera.api.v3electionpb.LeaderRequest;
import dev.cetera.api.v3electionpb.LeaderResponse;
import dev.cetera.api.v3electionpb.ProclaimRequest;
import dev.cetera.api.v3electionpb.ProclaimResponse;
import dev.cetera.api.v3electionpb.ResignRequest;
import dev.cetera.api.v3electionpb.ResignResponse;
import dev.cetera.rpc.concurrency.InProcessClient.Outcome;
import dev.cetera.rpc.concurrency.QueueWaiter.AcquireRequest;
import dev.cetera.rpc.concurrency.QueueWaiter.Acquired;
import dev.cetera.rpc.concurrency.QueueWaiter.Existing;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

/// Implements `v3electionpb.Election`. Immutable.
final class ElectionService extends ElectionGrpc.ElectionImplBase {
    private static final String NOT_LEADER = "election: not leader";
    private static final String NO_LEADER = "election: no leader";
    private static final String NO_LEADER_KEY = "\"leader\" field must be provided";

    @Override
    public void campaign(CampaignRequest request, StreamObserver<CampaignResponse> observer) {
        var calls = InProcessClient.current();
        var pendingCall = new PendingCall<>(observer);
        calls.lease(
                request.getLease(),
                new Outcome<>(
                        lease -> {
                            var acquireRequest = new AcquireRequest(
                                    request.getName(),
                                    lease,
                                    request.getLease() != 0,
                                    request.getValue(),
                                    Existing.REPLACE,
                                    NOT_LEADER);
                            pendingCall.start(new QueueWaiter(
                                    calls,
                                    acquireRequest,
                                    new Outcome<>(
                                            acquired -> pendingCall.answer(elected(acquireRequest, acquired)),
                                            pendingCall::refuse)));
                        },
                        pendingCall::refuse));
    }

    private static CampaignResponse elected(AcquireRequest acquireRequest, Acquired acquired) {
        var key = LeaderKey.newBuilder()
                .setName(acquireRequest.name())
                .setKey(acquired.key())
                .setRev(acquired.revision())
                .setLease(acquireRequest.lease());
        return CampaignResponse.newBuilder()
                .setHeader(acquired.entered())
                .setLeader(key)
                .build();
    }

    @Override
    public void proclaim(ProclaimRequest request, StreamObserver<ProclaimResponse> observer) {
        var calls = InProcessClient.current();
        var pendingCall = new PendingCall<>(observer);
        if (!request.hasLeader()) {
            pendingCall.refuse(Status.UNKNOWN.withDescription(NO_LEADER_KEY));
            return;
        }
        var leader = request.getLeader();
        calls.lease(
                leader.getLease(),
                new Outcome<>(lease -> proclaim(calls, pendingCall, request, lease), pendingCall::refuse));
    }

    private static void proclaim(
            InProcessClient calls, PendingCall<ProclaimResponse> pendingCall, ProclaimRequest request, long lease) {
        var leader = request.getLeader();
        var txn = TxnRequest.newBuilder()
                .addCompare(QueueKeys.createdAt(leader.getKey(), leader.getRev()))
                .addSuccess(QueueKeys.put(leader.getKey(), request.getValue(), lease))
                .build();
        calls.txn(
                txn,
                new Outcome<>(
                        done -> {
                            if (done.getSucceeded()) {
                                pendingCall.answer(ProclaimResponse.newBuilder()
                                        .setHeader(done.getHeader())
                                        .build());
                            } else {
                                pendingCall.refuse(Status.UNKNOWN.withDescription(NOT_LEADER));
                            }
                        },
                        pendingCall::refuse));
    }

    @Override
    public void leader(LeaderRequest request, StreamObserver<LeaderResponse> observer) {
        var pendingCall = new PendingCall<>(observer);
        InProcessClient.current()
                .range(
                        QueueKeys.first(request.getName()),
                        new Outcome<>(found -> answer(pendingCall, found), pendingCall::refuse));
    }

    private static void answer(PendingCall<LeaderResponse> pendingCall, RangeResponse found) {
        if (found.getKvsCount() == 0) {
            pendingCall.refuse(Status.UNKNOWN.withDescription(NO_LEADER));
        } else {
            pendingCall.answer(LeaderResponse.newBuilder()
                    .setHeader(found.getHeader())
                    .setKv(found.getKvs(0))
                    .build());
        }
    }

    @Override
    public void observe(LeaderRequest request, StreamObserver<LeaderResponse> observer) {
        new LeaderObserver(InProcessClient.current(), request.getName(), (ServerCallStreamObserver<LeaderResponse>)
                        observer)
                .begin();
    }

    @Override
    public void resign(ResignRequest request, StreamObserver<ResignResponse> observer) {
        var pendingCall = new PendingCall<>(observer);
        if (!request.hasLeader()) {
            pendingCall.refuse(Status.UNKNOWN.withDescription(NO_LEADER_KEY));
            return;
        }
        var leader = request.getLeader();
        var txn = TxnRequest.newBuilder()
                .addCompare(QueueKeys.createdAt(leader.getKey(), leader.getRev()))
                .addSuccess(QueueKeys.delete(leader.getKey()))
                .build();
        InProcessClient.current()
                .txn(
                        txn,
                        new Outcome<>(
                                done -> pendingCall.answer(ResignResponse.newBuilder()
                                        .setHeader(done.getHeader())
                                        .build()),
                                pendingCall::refuse));
    }
}
