package dev.cetera.http.ops;

import com.google.gson.JsonPrimitive;
import dev.cetera.http.HttpRouter;
import dev.cetera.http.Request;
import dev.cetera.http.Response;
import dev.cetera.node.Node;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Serves `/version`: the release of this member and the version of its cluster. Thread-safe.
public final class VersionEndpoint implements HttpRouter.Handler {
    private static final String UNDECIDED = "not_decided";
    private static final String PROGRAM = ",\"program\":\"cetera\"";

    private final Supplier<Version> release;
    private final Supplier<String> clusterVersion;
    private final Supplier<String> extraFields;

    private VersionEndpoint(Supplier<Version> release, Supplier<String> clusterVersion, Supplier<String> extraFields) {
        this.release = release;
        this.clusterVersion = clusterVersion;
        this.extraFields = extraFields;
    }

    static VersionEndpoint forClients(Node node) {
        return new VersionEndpoint(node::reportedRelease, node::clusterVersion, () -> "");
    }

    /// Returns the endpoint for the peer port. Its server version is always the presented release: at a higher one, an
    /// etcd leader would raise the cluster version without checking that the data fits.
    ///
    /// @param certificateRejection why peers that require a certificate would reject this member's, or empty
    public static VersionEndpoint forPeers(Node node, Supplier<String> certificateRejection) {
        return new VersionEndpoint(node::release, node::clusterVersion, () -> {
            var rejection = Feature.TRUSTED_CA_REQUIRES_CERTS.in(node.release()) ? "" : certificateRejection.get();
            var reported = node.reportedRelease();
            return peerFields(node.readyVersion(), node.lowestEtcdRelease())
                    + field("reported", reported.equals(node.release()) ? null : reported)
                    + field("autoUpgrade", node.autoUpgradeRelease())
                    + field("certificateRejection", rejection)
                    + field("caOnlyFlags", node.caOnlyFlags());
        });
    }

    /// Identifies a Cetera member to its peers, which may then propose entries that etcd cannot read.
    private static String peerFields(@Nullable Version readyVersion, @Nullable Version lowestEtcdRelease) {
        return PROGRAM + ",\"newest\":\"" + Releases.NEWEST.text() + "\",\"ready\":\""
                + (readyVersion == null ? "" : readyVersion.text()) + "\""
                + field("peersEtcd", lowestEtcdRelease);
    }

    private static String field(String name, @Nullable Version value) {
        return field(name, value == null ? "" : value.text());
    }

    private static String field(String name, String value) {
        return value.isEmpty() ? "" : ",\"" + name + "\":" + new JsonPrimitive(value);
    }

    /// Returns the endpoint for a member that has not opened its data directory yet.
    public static VersionEndpoint undecided(Supplier<Version> release) {
        return new VersionEndpoint(release, () -> UNDECIDED, () -> PROGRAM);
    }

    @Override
    public void serve(Request request, Consumer<Response> reply) {
        reply.accept(request.isRead() ? Response.json(body()) : Response.methodNotAllowed("GET"));
    }

    private String body() {
        var server = release.get();
        var cluster = clusterVersion.get();
        // The storage version changes in the same transaction as the cluster version.
        var storage = Feature.STORAGE_STATUS.in(server)
                ? ",\"storage\":\"" + (cluster.equals(UNDECIDED) ? "unknown" : cluster) + "\""
                : "";
        return "{\"etcdserver\":\"" + server.text() + "\",\"etcdcluster\":\"" + cluster + "\"" + storage
                + extraFields.get() + "}";
    }
}
