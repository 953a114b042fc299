package dev.cetera.node.bootstrap;

import dev.cetera.cluster.BadClusterException;
import dev.cetera.cluster.InitialCluster;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.UrlResolver;
import dev.cetera.config.MemberSetting;
import dev.cetera.logs.Log;
import dev.cetera.node.StartException;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.PeerClient.ClusterView;
import dev.cetera.node.spi.PeerException;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Joins a running cluster to which this member has already been added. The membership, this member's ID and the
/// cluster ID come from the existing members. Immutable.
final class ExistingCluster {
    /// etcd's timeout for each request to a member.
    private static final long REQUEST_TIMEOUT_NANOS = 10_000_000_000L;

    private static final Log LOG = Log.of("etcdserver");

    private final MemberConfig config;
    private final NodeEnvironment environment;

    ExistingCluster(MemberConfig config, NodeEnvironment environment) {
        this.config = config;
        this.environment = environment;
    }

    /// Fetches this member's initial state from the running cluster.
    ///
    /// @throws StartException if no member responds, or the flags do not match the cluster
    InitialState join() throws StartException {
        var initialCluster = parseInitialCluster();
        var view = fetchClusterView(initialCluster);
        var members = matchMembers(initialCluster, view);
        var self = members.stream()
                .filter(member -> member.name().equals(config.name()))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("checked: the local name is among them"));
        return join(self.id(), view, members);
    }

    /// Returns the initial state of a member that knows its ID and its cluster.
    InitialState join(long memberId, ClusterView view) throws StartException {
        return join(memberId, view, view.members());
    }

    /// Returns the initial state, with the version that `members` report at their URLs.
    private InitialState join(long memberId, ClusterView view, List<Member> members) throws StartException {
        if (config.settings().get(MemberSetting.STRICT_JOIN_CHECK)) {
            checkNeverStarted(memberId, view);
        }
        var version = compatibleVersion(members, memberId);
        if (version == null) {
            throw new StartException("incompatible with current running cluster");
        }
        LearnerLimit.check(config, view.members(), version);
        return new InitialState(
                memberId,
                view.clusterId(),
                List.of(),
                view.members(),
                VersionPolicy.isDecided(version)
                        ? Releases.presentedAt(version, config.assumedRelease())
                        : provisionalRelease(members, memberId));
    }

    /// Derives the release from the members' server versions, because a provisional cluster version does not reveal it.
    private Version provisionalRelease(List<Member> members, long selfId) throws StartException {
        var releases = new RemoteCluster(environment.peers())
                .versions(members, selfId).stream()
                        .flatMap(versions -> Stream.ofNullable(Version.parse(versions.server())))
                        .toList();
        return releases.isEmpty()
                ? config.assumedRelease()
                : Releases.presentedAt(VersionPolicy.lowest(releases), Releases.OLDEST);
    }

    /// Fails if the member has run before. Without its data, it has lost its votes and the entries that it
    /// acknowledged.
    private static void checkNeverStarted(long id, ClusterView view) throws StartException {
        if (view.members().stream().anyMatch(member -> member.id() == id && member.hasRun())) {
            throw new StartException("member " + MemberId.text(id) + " has already been bootstrapped, but its data"
                    + " directory is empty; remove the member ('member remove " + MemberId.text(id)
                    + "') and add it again ('member add')");
        }
    }

    /// Fetches the members for a joining member that stopped before its log named any peer, and so could not
    /// respond to them. Returns an empty list if the flags are now invalid or missing, or if no member responds.
    ///
    /// @throws StartException if the thread is interrupted
    List<Member> fetchRemotes() throws StartException {
        InitialCluster initialCluster;
        try {
            initialCluster = InitialCluster.parse(config.initialCluster());
        } catch (BadClusterException _) {
            return List.of();
        }
        var urls = NewCluster.otherPeerUrls(initialCluster, config.name());
        return switch (new RemoteCluster(environment.peers()).fetchCluster(urls, REQUEST_TIMEOUT_NANOS)) {
            case RemoteCluster.Found(var view) -> view.members();
            case RemoteCluster.NotFound notFound -> {
                RemoteCluster.logFailures(notFound);
                yield List.of();
            }
        };
    }

    private InitialCluster parseInitialCluster() throws StartException {
        try {
            var cluster = InitialCluster.parse(config.initialCluster());
            cluster.check(config.name());
            return cluster;
        } catch (BadClusterException e) {
            throw new StartException(String.valueOf(e.getMessage()), e);
        }
    }

    private ClusterView fetchClusterView(InitialCluster initialCluster) throws StartException {
        var urls = NewCluster.otherPeerUrls(initialCluster, config.name());
        var result = new RemoteCluster(environment.peers()).fetchCluster(urls, REQUEST_TIMEOUT_NANOS);
        return switch (result) {
            case RemoteCluster.Found(var view)
            when view.members().isEmpty() ->
                throw new StartException(
                        "cannot fetch cluster info from peer urls: failed to get raft cluster member(s)"
                                + " from the given urls.");
            case RemoteCluster.Found(var view) -> view;
            case RemoteCluster.NotFound notFound -> {
                RemoteCluster.logFailures(notFound);
                throw new StartException("cannot fetch cluster info from peer urls: could not retrieve cluster"
                        + " information from the given urls");
            }
        };
    }

    /// Matches the members in the flags to those of the cluster, and returns them with their configured names and
    /// assigned IDs.
    private List<Member> matchMembers(InitialCluster initialCluster, ClusterView view) throws StartException {
        var names = new ArrayList<>(initialCluster.names());
        names.sort(Comparator.comparing(name -> initialCluster.urls(name).getFirst()));
        var existing = new ArrayList<>(view.members());
        existing.sort(Comparator.comparing(member -> sorted(member.peerUrls()).getFirst()));
        if (names.size() != existing.size()) {
            throw validationError(view, "member count is unequal");
        }
        var resolved = new HashMap<String, List<String>>();
        UrlResolver resolve = url -> resolved.computeIfAbsent(url, environment.urlResolver()::resolve);
        var unmatched = new ArrayList<>(names);
        var nameById = new HashMap<Long, String>();
        // Match identical URLs first: they need no lookup, and several names may resolve to one address.
        for (var normalizer : List.of(UrlResolver.NONE, resolve)) {
            for (var member : existing) {
                if (!nameById.containsKey(member.id())) {
                    unmatched.stream()
                            .filter(name -> difference(member, initialCluster.urls(name), normalizer)
                                    .isEmpty())
                            .findFirst()
                            .ifPresent(name -> nameById.put(member.id(), name));
                    unmatched.remove(nameById.get(member.id()));
                }
            }
        }
        var matched = new ArrayList<Member>();
        for (var member : existing) {
            var name = nameById.get(member.id());
            if (name == null) {
                // The message combines those of etcd 3.4 and later and of 3.3, which compares the two lists in sorted
                // order.
                var firstDifference = IntStream.range(0, names.size())
                        .mapToObj(i -> difference(existing.get(i), initialCluster.urls(names.get(i)), resolve))
                        .filter(text -> !text.isEmpty())
                        .findFirst()
                        .orElse("");
                throw validationError(
                        view,
                        "PeerURLs: no match found for existing member (" + MemberId.text(member.id()) + ", "
                                + bracketed(member.peerUrls()) + "), unmatched member while checking PeerURLs ("
                                + firstDifference + ")");
            }
            matched.add(Member.of(member.id(), initialCluster.urls(name), name));
        }
        return matched;
    }

    private static String difference(Member member, List<String> urls, UrlResolver resolve) {
        return InitialCluster.difference(sorted(member.peerUrls()), urls, resolve);
    }

    private static List<String> sorted(List<String> urls) {
        return urls.stream().sorted().toList();
    }

    private static StartException validationError(ClusterView view, String reason) {
        var members = view.members().stream()
                .map(member -> "&{ID:" + MemberId.text(member.id()) + " RaftAttributes:{PeerURLs:"
                        + bracketed(member.peerUrls()) + "} Attributes:{Name:" + member.name() + " ClientURLs:"
                        + bracketed(member.clientUrls()) + "}}")
                .collect(Collectors.joining(" "));
        return new StartException("error validating peerURLs {ClusterID:" + MemberId.text(view.clusterId())
                + " Members:[" + members + "] RemovedMemberIDs:[]}: " + reason);
    }

    private static String bracketed(List<String> texts) {
        return "[" + String.join(" ", texts) + "]";
    }

    /// Returns the cluster version, or null if this program cannot serve it. Members that do not respond are
    /// skipped, but at least one must respond.
    private @Nullable Version compatibleVersion(List<Member> members, long selfId) throws StartException {
        Version compatible = null;
        for (var member : members) {
            var version = member.id() == selfId ? null : clusterVersion(member);
            if (version == null) {
                continue;
            }
            var max = Releases.NEWEST.withoutPatch();
            if (VersionPolicy.isTooOld(version)) {
                LOG.warning("the running cluster version(" + version.text()
                        + ") is lower than the minimal cluster version(" + VersionPolicy.MIN_CLUSTER.text()
                        + ") supported");
                return null;
            }
            if (VersionPolicy.isTooNew(version, max)) {
                LOG.warning("the running cluster version(" + version.text()
                        + ") is higher than the maximum cluster version(" + max.text() + ") supported");
                return null;
            }
            compatible = VersionPolicy.max(compatible, version);
        }
        return compatible;
    }

    private @Nullable Version clusterVersion(Member member) throws StartException {
        var id = MemberId.text(member.id());
        String text;
        try {
            text = RemoteCluster.await(environment.peers().versions(member), REQUEST_TIMEOUT_NANOS)
                    .cluster();
        } catch (PeerException e) {
            LOG.warning("cannot get the version of member " + id + " (" + e.getMessage() + ")");
            return null;
        }
        var version = Version.parse(text);
        if (version == null) {
            LOG.error("cannot understand the cluster version of member " + id + " (" + text
                    + " is not in dotted-tri format)");
        }
        return version;
    }
}
