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
import dev.cetera.rpc.concurrency.InProcessClient.Callbacks;
import dev.cetera.rpc.concurrency.QueueWaiter.AcquireRequest;
import dev.cetera.rpc.concurrency.QueueWaiter.Acquired;
import dev.cetera.rpc.concurrency.QueueWaiter.ExistingValuePolicy;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

/// Implements `v3electionpb.Election`. Thread-safe.
final class ElectionService extends ElectionGrpc.ElectionImplBase {
    private static final String NOT_LEADER = "election: not leader";
    private static final String NO_LEADER = "election: no leader";
    private static final String NO_LEADER_KEY = "\"leader\" field must be provided";

    private final ReportedWrites reportedWrites = new ReportedWrites();

    @Override
    public void campaign(CampaignRequest request, StreamObserver<CampaignResponse> observer) {
        var client = InProcessClient.current();
        var pendingCall = new PendingCall<>(observer);
        client.ensureLease(
                request.getLease(),
                new Callbacks<>(
                        lease -> {
                            var acquireRequest = new AcquireRequest(
                                    request.getName(),
                                    lease,
                                    request.getLease() != 0,
                                    request.getValue(),
                                    ExistingValuePolicy.REPLACE,
                                    NOT_LEADER);
                            pendingCall.start(new QueueWaiter(
                                    client,
                                    reportedWrites,
                                    acquireRequest,
                                    new Callbacks<>(
                                            acquired -> pendingCall.respond(campaignResponse(acquireRequest, acquired)),
                                            pendingCall::fail)));
                        },
                        pendingCall::fail));
    }

    private static CampaignResponse campaignResponse(AcquireRequest acquireRequest, Acquired acquired) {
        var key = LeaderKey.newBuilder()
                .setName(acquireRequest.name())
                .setKey(acquired.key())
                .setRev(acquired.revision())
                .setLease(acquireRequest.lease());
        return CampaignResponse.newBuilder()
                .setHeader(acquired.writeHeader())
                .setLeader(key)
                .build();
    }

    @Override
    public void proclaim(ProclaimRequest request, StreamObserver<ProclaimResponse> observer) {
        var client = InProcessClient.current();
        var pendingCall = new PendingCall<>(observer);
        if (!request.hasLeader()) {
            pendingCall.fail(Status.UNKNOWN.withDescription(NO_LEADER_KEY));
            return;
        }
        var leader = request.getLeader();
        client.ensureLease(
                leader.getLease(),
                new Callbacks<>(lease -> proclaim(client, pendingCall, request, lease), pendingCall::fail));
    }

    private static void proclaim(
            InProcessClient client, PendingCall<ProclaimResponse> pendingCall, ProclaimRequest request, long lease) {
        var leader = request.getLeader();
        var txn = TxnRequest.newBuilder()
                .addCompare(QueueKeys.createdAt(leader.getKey(), leader.getRev()))
                .addSuccess(QueueKeys.put(leader.getKey(), request.getValue(), lease))
                .build();
        client.txn(
                txn,
                new Callbacks<>(
                        response -> {
                            if (response.getSucceeded()) {
                                pendingCall.respond(ProclaimResponse.newBuilder()
                                        .setHeader(response.getHeader())
                                        .build());
                            } else {
                                pendingCall.fail(Status.UNKNOWN.withDescription(NOT_LEADER));
                            }
                        },
                        pendingCall::fail));
    }

    @Override
    public void leader(LeaderRequest request, StreamObserver<LeaderResponse> observer) {
        var pendingCall = new PendingCall<>(observer);
        InProcessClient.current()
                .range(
                        QueueKeys.firstCreated(request.getName()),
                        new Callbacks<>(response -> respondWithLeader(pendingCall, response), pendingCall::fail));
    }

    private static void respondWithLeader(PendingCall<LeaderResponse> pendingCall, RangeResponse response) {
        if (response.getKvsCount() == 0) {
            pendingCall.fail(Status.UNKNOWN.withDescription(NO_LEADER));
        } else {
            pendingCall.respond(LeaderResponse.newBuilder()
                    .setHeader(response.getHeader())
                    .setKv(response.getKvs(0))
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
            pendingCall.fail(Status.UNKNOWN.withDescription(NO_LEADER_KEY));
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
                        new Callbacks<>(
                                response -> pendingCall.respond(ResignResponse.newBuilder()
                                        .setHeader(response.getHeader())
                                        .build()),
                                pendingCall::fail));
    }
}
