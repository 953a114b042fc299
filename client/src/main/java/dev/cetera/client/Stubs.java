package dev.cetera.client;

import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import io.grpc.stub.AbstractStub;

/// Creates services over the caller's own generated gRPC stub and its channel. They use the size limits, metadata,
/// credentials, namespace and retry rules of `client`, as well as the stub's call options. The caller keeps ownership
/// of the channel; closing the client ends the calls that it made over it. Create each service once and reuse it.
///
/// This class and [dev.cetera.client.naming.NamedServices] are the client's gRPC integration points: no other public
/// signature uses a library type.
public final class Stubs {
    private Stubs() {}

    /// Creates a KV service over the stub's channel.
    public static KV kv(KVGrpc.KVFutureStub stub, Client client) {
        var calls = newInvoker(stub, client);
        return calls.namespace().apply(KV.over(new RemoteKV(calls)));
    }

    /// Creates a Lease service over the stub's channel.
    public static Lease lease(LeaseGrpc.LeaseStub stub, Client client) {
        var calls = newInvoker(stub, client);
        return new Lease(calls, new KeepAliveManager(calls.withoutTimeout(), client.listenerExecutor()));
    }

    /// Creates a Watch service over the stub's channel.
    public static Watch watch(WatchGrpc.WatchStub stub, Client client) {
        return new Watch(newInvoker(stub, client), client.listenerExecutor());
    }

    /// Creates a Cluster service over the stub's channel.
    public static Cluster cluster(ClusterGrpc.ClusterFutureStub stub, Client client) {
        return new Cluster(newInvoker(stub, client));
    }

    /// Creates a Maintenance service over the stub's channel.
    public static Maintenance maintenance(MaintenanceGrpc.MaintenanceFutureStub stub, Client client) {
        return new Maintenance(newInvoker(stub, client));
    }

    private static CallInvoker newInvoker(AbstractStub<?> stub, Client client) {
        return client.invokerFor(stub.getChannel(), stub.getCallOptions());
    }
}
