package dev.cetera.rpc.service;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmResponse;
import dev.cetera.api.etcdserverpb.DefragmentRequest;
import dev.cetera.api.etcdserverpb.DefragmentResponse;
import dev.cetera.api.etcdserverpb.DowngradeRequest;
import dev.cetera.api.etcdserverpb.DowngradeResponse;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.HashRequest;
import dev.cetera.api.etcdserverpb.HashResponse;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.MoveLeaderRequest;
import dev.cetera.api.etcdserverpb.MoveLeaderResponse;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.api.etcdserverpb.StatusResponse;
import dev.cetera.logs.Log;
import dev.cetera.metrics.Histogram;
import dev.cetera.node.Callback;
import dev.cetera.node.Node;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.call.MappingCallback;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.rpc.call.ResponseHeaders;
import dev.cetera.rpc.call.ServiceBuilder;
import dev.cetera.version.Feature;
import io.grpc.ServerServiceDefinition;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// Implements the Maintenance service, the administrative operations on a single member. Thread-safe.
final class MaintenanceService {
    private static final Log LOG = Log.of("etcdserver/api/v3rpc");

    private final Node node;
    private final ResponseHeaders headers;
    private final RpcLimits limits;
    private final RequestInterceptor interceptor;
    private final Histogram snapshotDurations;
    private final Executor snapshotExecutor;
    private final HealthService health;

    /// Creates the service.
    ///
    /// @param snapshotExecutor the executor for tasks that may block on the disk
    MaintenanceService(
            Node node,
            RpcLimits limits,
            Histogram snapshotDurations,
            Executor snapshotExecutor,
            HealthService health,
            RequestInterceptor interceptor) {
        this.interceptor = interceptor;
        this.health = health;
        this.node = node;
        this.headers = new ResponseHeaders(node);
        this.limits = limits;
        this.snapshotDurations = snapshotDurations;
        this.snapshotExecutor = snapshotExecutor;
    }

    ServerServiceDefinition definition() {
        return new ServiceBuilder(MaintenanceGrpc.getServiceDescriptor(), limits.maxMessageBytes(), node, interceptor)
                        .unary(MaintenanceGrpc.getAlarmMethod(), AlarmRequest.parser(), this::alarm)
                        .unary(MaintenanceGrpc.getStatusMethod(), StatusRequest.parser(), this::status)
                        .unary(MaintenanceGrpc.getDefragmentMethod(), DefragmentRequest.parser(), this::defragment)
                        .unary(MaintenanceGrpc.getHashMethod(), HashRequest.parser(), this::hash)
                        .unary(MaintenanceGrpc.getHashKVMethod(), HashKVRequest.parser(), this::hashKv)
                        .unary(MaintenanceGrpc.getMoveLeaderMethod(), MoveLeaderRequest.parser(), this::moveLeader)
                        .unary(MaintenanceGrpc.getDowngradeMethod(), DowngradeRequest.parser(), this::downgrade)
                        .stream(
                                MaintenanceGrpc.getSnapshotMethod(),
                                new SnapshotStream(node, snapshotDurations, snapshotExecutor, interceptor))
                        .build();
    }

    private void alarm(Node node, AlarmRequest request, Callback<AlarmResponse> callback) {
        node.alarm(
                request,
                new MappingCallback<>(
                        callback,
                        response -> Feature.ALARM_HEADER.in(node.release())
                                ? response.toBuilder()
                                        .setHeader(headers.complete(response.getHeader()))
                                        .build()
                                : response.toBuilder().clearHeader().build()));
    }

    private void status(Node node, StatusRequest request, Callback<StatusResponse> callback) {
        node.status(new MappingCallback<>(
                callback,
                response -> response.toBuilder()
                        .setHeader(headers.complete(response.getHeader()))
                        .setVersion(node.reportedRelease().text())
                        .build()));
    }

    private void downgrade(Node node, DowngradeRequest request, Callback<DowngradeResponse> callback) {
        node.downgrade(
                request,
                new MappingCallback<>(
                        callback,
                        response -> response.toBuilder()
                                .setHeader(headers.complete(response.getHeader()))
                                .build()));
    }

    private void defragment(Node node, DefragmentRequest request, Callback<DefragmentResponse> callback) {
        LOG.notice("starting to defragment the storage backend...");
        var completion = new CompletableFuture<@Nullable Void>();
        node.defragment(new Callback<>() {
            @Override
            public void onSuccess(DefragmentResponse value) {
                completion.complete(null);
                LOG.notice("finished defragmenting the storage backend");
                callback.onSuccess(DefragmentResponse.getDefaultInstance());
            }

            @Override
            public void onError(Refusal error) {
                completion.complete(null);
                LOG.error("failed to defragment the storage backend (" + error.text() + ")");
                callback.onError(error);
            }
        });
        // Report it only now, so that an unauthorized caller, which is rejected immediately, cannot change the health
        // status.
        health.defragmenting(completion);
    }

    private void moveLeader(Node node, MoveLeaderRequest request, Callback<MoveLeaderResponse> callback) {
        node.moveLeader(
                request,
                new MappingCallback<>(
                        callback, response -> response.toBuilder().clearHeader().build()));
    }

    private void hash(Node node, HashRequest request, Callback<HashResponse> callback) {
        node.hash(new MappingCallback<>(
                callback,
                response -> response.toBuilder()
                        .setHeader(headers.complete(response.getHeader()))
                        .build()));
    }

    private void hashKv(Node node, HashKVRequest request, Callback<HashKVResponse> callback) {
        node.hashKv(
                request.getRevision(),
                new MappingCallback<>(
                        callback,
                        response -> response.toBuilder()
                                .setHeader(headers.complete(response.getHeader()))
                                .build()));
    }
}
