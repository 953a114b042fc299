package dev.cetera.node.bootstrap;

import dev.cetera.cluster.BadClusterException;
import dev.cetera.cluster.InitialCluster;
import dev.cetera.cluster.MemberId;
import dev.cetera.node.StartException;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import java.util.List;

/// Bootstraps a new cluster. All initial members derive the same IDs and first log entries from the same flags, without
/// coordination. Immutable.
final class NewCluster {
    /// etcd's timeout for each request. It is short because most other members are not running yet.
    private static final long REQUEST_TIMEOUT_NANOS = 1_000_000_000;

    private final MemberConfig config;
    private final NodeEnvironment environment;

    NewCluster(MemberConfig config, NodeEnvironment environment) {
        this.config = config;
        this.environment = environment;
    }

    /// Derives the initial state from the flags.
    ///
    /// @throws StartException if the flags are inconsistent
    InitialState deriveInitialState() throws StartException {
        return deriveInitialState(parseInitialCluster());
    }

    private InitialCluster parseInitialCluster() throws StartException {
        try {
            var cluster = InitialCluster.parse(config.initialCluster());
            cluster.check(config.name());
            cluster.checkAdvertised(config.name(), config.peerUrls(), environment.urlResolver());
            return cluster;
        } catch (BadClusterException e) {
            throw new StartException(String.valueOf(e.getMessage()), e);
        }
    }

    private InitialState deriveInitialState(InitialCluster cluster) throws StartException {
        try {
            var resolved = cluster.bootstrap(config.clusterToken());
            long memberId = MemberId.ofInitialMember(cluster.urls(config.name()), config.clusterToken());
            return new InitialState(
                    memberId, resolved.clusterId(), resolved.confChanges(), List.of(), config.initialRelease());
        } catch (BadClusterException e) {
            throw new StartException(String.valueOf(e.getMessage()), e);
        }
    }

    /// As [#deriveInitialState], for a first start. If the other members report that this member has run before, it has
    /// lost its data, including its votes and acknowledged entries, and must not reuse its ID.
    ///
    /// @throws StartException if the flags are inconsistent or the member has run before
    InitialState bootstrap() throws StartException {
        var cluster = parseInitialCluster();
        var initialState = deriveInitialState(cluster);
        var remoteResult = new RemoteCluster(environment.peers())
                .fetchCluster(otherPeerUrls(cluster, config.name()), REQUEST_TIMEOUT_NANOS);
        if (remoteResult instanceof RemoteCluster.Found(var view)) {
            for (var member : view.members()) {
                if (member.id() == initialState.memberId() && member.hasRun()) {
                    throw new StartException("member " + MemberId.text(member.id()) + " has already been bootstrapped");
                }
            }
        }
        return initialState;
    }

    /// Returns the sorted peer URLs of all members except `name`.
    static List<String> otherPeerUrls(InitialCluster cluster, String name) {
        return cluster.names().stream()
                .filter(other -> !other.equals(name))
                .flatMap(other -> cluster.urls(other).stream())
                .sorted()
                .toList();
    }
}
