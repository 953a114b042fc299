package dev.cetera.node.bootstrap;

import dev.cetera.cluster.BadClusterException;
import dev.cetera.cluster.InitialCluster;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.logs.Log;
import dev.cetera.node.StartException;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.PeerException;
import java.util.List;

/// Bootstraps a new cluster. All initial members derive the same IDs and first log entries from the same flags, without
/// coordination. Immutable.
final class NewCluster {
    /// etcd's timeout for each request. It is short because most other members are not running yet.
    private static final long REQUEST_TIMEOUT_NANOS = 1_000_000_000;

    /// The timeout of a request to a peer that is known to run.
    private static final long CALLER_TIMEOUT_NANOS = 3_000_000_000L;

    private static final long POLL_MILLIS = 5;
    private static final Log LOG = Log.of("etcdserver");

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
        if (cluster.names().size() == 1) {
            return ForceNewClusterGuard.hasFlag(config) ? initialState : rejoinIfCalled(initialState);
        }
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

    /// The flags of an only initial member name no peer, although others may have joined it since. Those keep
    /// dialling it, and it then returns to them as an emptied member.
    private InitialState rejoinIfCalled(InitialState bootstrap) throws StartException {
        var former = new FormerCluster(environment.peers(), bootstrap.clusterId(), bootstrap.memberId());
        for (var caller : awaitCallers(bootstrap)) {
            try {
                var view = RemoteCluster.await(former.viewOf(caller.peerUrls()), CALLER_TIMEOUT_NANOS)
                        .filter(former::hasRunIn);
                if (view.isPresent() && RemoteCluster.await(former.hasQuorum(view.get()), CALLER_TIMEOUT_NANOS)) {
                    LOG.warning("joining the running cluster " + MemberId.text(bootstrap.clusterId())
                            + " instead of a bootstrap, because member " + MemberId.text(bootstrap.memberId())
                            + " has run in it. Set --initial-cluster-state=existing before you delete this directory");
                    return new ExistingCluster(config, environment).join(bootstrap.memberId(), view.get());
                }
            } catch (PeerException _) {
                // The member checks again at the caller's next request.
            }
        }
        return bootstrap;
    }

    private List<Member> awaitCallers(InitialState bootstrap) throws StartException {
        var transport = environment.transport();
        try {
            while (true) {
                boolean expectsMore = transport.expectsEarlyCallers();
                var callers = transport.earlyCallers(bootstrap.clusterId(), bootstrap.memberId());
                if (!callers.isEmpty() || !expectsMore) {
                    return callers;
                }
                environment.time().sleep(POLL_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StartException("interrupted while waiting for calls of other members", e);
        }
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
