/// etcd's gRPC contract: the generated messages and stubs, and the server's error messages.
@SuppressWarnings("module") // the client is compiled later
module dev.cetera.api {
    requires transitive com.google.protobuf;
    requires transitive io.grpc;
    requires transitive io.grpc.protobuf;
    requires transitive io.grpc.stub;
    requires transitive com.google.common;
    requires java.naming;
    requires org.snakeyaml.engine;
    requires static org.jspecify;

    exports dev.cetera.api;
    exports dev.cetera.api.authpb;
    exports dev.cetera.api.ceterapb;
    exports dev.cetera.api.etcdserverpb;
    exports dev.cetera.api.leasepb;
    exports dev.cetera.api.membershippb;
    exports dev.cetera.api.mvccpb;
    exports dev.cetera.api.v3electionpb;
    exports dev.cetera.api.v3lockpb;
    exports dev.cetera.endpoint to
            dev.cetera.client;
    exports dev.cetera.text to
            dev.cetera.client;
    exports dev.cetera.x509 to
            dev.cetera.client;
}
