package dev.cetera.http.ops;

import dev.cetera.http.HttpRouter;
import dev.cetera.http.Request;
import dev.cetera.http.Response;
import dev.cetera.node.Node;
import dev.cetera.version.Version;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// `/version`: the release of this member and the version of its cluster. Thread-safe.
public final class VersionEndpoint implements HttpRouter.Handler {
    /// Identifies a Cetera member to its peers, which may then propose entries that etcd cannot read.
    private static final String PROGRAM = ",\"program\":\"cetera\"";

    private final Supplier<String> clusterVersion;
    private final String extraFields;

    private VersionEndpoint(Supplier<String> clusterVersion, String extraFields) {
        this.clusterVersion = clusterVersion;
        this.extraFields = extraFields;
    }

    static VersionEndpoint forClients(Node node) {
        return new VersionEndpoint(node::clusterVersion, "");
    }

    public static VersionEndpoint forPeers(Node node) {
        return new VersionEndpoint(node::clusterVersion, PROGRAM);
    }

    /// For a member that has not opened its data directory yet.
    public static VersionEndpoint undecided() {
        return new VersionEndpoint(() -> "not_decided", "");
    }

    @Override
    public void serve(Request request, Consumer<Response> reply) {
        reply.accept(
                request.method().equals("GET")
                        ? Response.json("{\"etcdserver\":\"" + Version.CURRENT.text() + "\",\"etcdcluster\":\""
                                + clusterVersion.get() + "\"" + extraFields + "}")
                        : Response.notAllowed("GET"));
    }
}
