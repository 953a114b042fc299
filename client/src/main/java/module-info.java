/// The etcd client: keys, watches, leases, and the recipes built on them. No public signature uses a library type,
/// except in the two gRPC integration points: [dev.cetera.client.Stubs] and [dev.cetera.client.naming.NamedServices].
///
/// `client.call` and `client.raw` are for Cetera's own programs, which run on the class path, so they are not
/// exported. `client.transport` is internal.
module dev.cetera.client {
    requires transitive dev.cetera.api;
    requires com.google.protobuf;
    requires io.grpc;
    requires io.grpc.netty.shaded;
    requires org.snakeyaml.engine;
    requires static com.google.errorprone.annotations;
    requires static org.jspecify;

    exports dev.cetera.client;
    exports dev.cetera.client.concurrency;
    exports dev.cetera.client.leasing;
    exports dev.cetera.client.mirror;
    exports dev.cetera.client.namespace;
    exports dev.cetera.client.naming;
    exports dev.cetera.client.ordering;
}
