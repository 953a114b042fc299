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
    private final Executor senders;
    private final HealthService health;

    /// Creates the service.
    ///
    /// @param senders the executor for tasks that may block on the disk
    MaintenanceService(
            Node node,
            RpcLimits limits,
            Histogram snapshotDurations,
            Executor senders,
            HealthService health,
            RequestInterceptor interceptor) {
        this.interceptor = interceptor;
        this.health = health;
        this.node = node;
        this.headers = new ResponseHeaders(node);
        this.limits = limits;
        this.snapshotDurations = snapshotDurations;
        this.senders = senders;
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
                                new SnapshotStream(node, snapshotDurations, senders, limits.readMillis(), interceptor))
                        .build();
    }

    private void alarm(Node node, AlarmRequest request, Callback<AlarmResponse> callback) {
        node.alarm(
                request,
                new MappingCallback<>(
                        callback,
                        done -> Feature.ALARM_HEADER.in(node.release())
                                ? done.toBuilder()
                                        .setHeader(headers.complete(done.getHeader()))
                                        .build()
                                : done.toBuilder().clearHeader().build()));
    }

    private void status(Node node, StatusRequest request, Callback<StatusResponse> callback) {
        node.status(new MappingCallback<>(
                callback,
                done -> done.toBuilder()
                        .setHeader(headers.complete(done.getHeader()))
                        .setVersion(node.reportedRelease().text())
                        .build()));
    }

    private void downgrade(Node node, DowngradeRequest request, Callback<DowngradeResponse> callback) {
        node.downgrade(
                request,
                new MappingCallback<>(
                        callback,
                        done -> done.toBuilder()
                                .setHeader(headers.complete(done.getHeader()))
                                .build()));
    }

    private void defragment(Node node, DefragmentRequest request, Callback<DefragmentResponse> callback) {
        LOG.notice("starting to defragment the storage backend...");
        var finished = new CompletableFuture<@Nullable Void>();
        node.defragment(new Callback<>() {
            @Override
            public void done(DefragmentResponse value) {
                finished.complete(null);
                LOG.notice("finished defragmenting the storage backend");
                callback.done(DefragmentResponse.getDefaultInstance());
            }

            @Override
            public void refused(Refusal why) {
                finished.complete(null);
                LOG.error("failed to defragment the storage backend (" + why.text() + ")");
                callback.refused(why);
            }
        });
        // Report it only now, so that an unauthorized caller, which is rejected immediately, cannot change the health
        // status.
        health.defragmenting(finished);
    }

    private void moveLeader(Node node, MoveLeaderRequest request, Callback<MoveLeaderResponse> callback) {
        node.moveLeader(
                request,
                new MappingCallback<>(
                        callback, done -> done.toBuilder().clearHeader().build()));
    }

    private void hash(Node node, HashRequest request, Callback<HashResponse> callback) {
        node.hash(new MappingCallback<>(
                callback,
                done -> done.toBuilder()
                        .setHeader(headers.complete(done.getHeader()))
                        .build()));
    }

    private void hashKv(Node node, HashKVRequest request, Callback<HashKVResponse> callback) {
        node.hashKv(
                request.getRevision(),
                new MappingCallback<>(
                        callback,
                        done -> done.toBuilder()
                                .setHeader(headers.complete(done.getHeader()))
                                .build()));
    }
}
