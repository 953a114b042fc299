package dev.cetera.node.join;

import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.cluster.InitialCluster;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.PeerUrls;
import dev.cetera.logs.Log;
import dev.cetera.node.bootstrap.ClusterHistory;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Decides what a member without usable data does next, from the responses of its contacts and nothing else. Immutable.
///
/// @param self this member's own report
/// @param contacts the responses of all URLs from its flags and of `self`'s known peer URLs, except its own. Those of
///     other clusters are failures
/// @param foreignUrls the URLs that belong to other clusters
/// @param listenPeriodElapsed whether running members have had time to dial this one
/// @param joinRequested whether it has sent a join request to a cluster with a leader
/// @param bootstrapPermission whether it may take part in a bootstrap
record JoinPlanner(
        MemberReport self,
        ClusterIdentity identity,
        List<Contact> contacts,
        Set<String> foreignUrls,
        boolean listenPeriodElapsed,
        boolean joinRequested,
        BootstrapPermission bootstrapPermission) {
    /// The next step.
    sealed interface Decision {}

    /// Start in a cluster that lists this ID.
    record Start(long id, PeerClient.ClusterView cluster, Version release) implements Decision {}

    /// Create a cluster of these members.
    record Bootstrap(InitialCluster.Resolved cluster) implements Decision {}

    /// Send the join request to these members.
    ///
    /// @param hasLeader whether any of them knows a leader
    record SendJoinRequest(
            List<Contact> autopilotContacts, PeerClient.ClusterView cluster, Version release, boolean hasLeader)
            implements Decision {}

    /// Draw another ID, because the cluster has added this one at a peer URL that the member has left.
    record NewId() implements Decision {}

    /// Try again later. The reason begins with "waiting".
    record Wait(String reason) implements Decision {}

    /// Give up, because an operator must act.
    record Fail(String reason) implements Decision {}

    /// Give up, because the member is damaged and has no peers.
    record NoPeers() implements Decision {}

    /// Give up, because no cluster exists, and the member must not create one.
    record RefuseBootstrap(String message) implements Decision {}

    JoinPlanner {
        foreignUrls = Set.copyOf(foreignUrls);
        contacts = List.copyOf(contacts);
    }

    Decision decide() {
        var running = contactsMatching(contact -> contact.cluster() != null);
        if (!running.isEmpty()) {
            return join(preferConfigured(running));
        }
        if (self.getState() == MemberReport.State.DAMAGED && contacts.isEmpty() && listenPeriodElapsed) {
            return new NoPeers();
        }
        if (!identity.mayBootstrap() || self.getState() != MemberReport.State.EMPTY) {
            return new Wait("waiting for a running member to respond: " + contacts);
        }
        if (!(bootstrapPermission instanceof BootstrapPermission.Refused(var message))) {
            return bootstrap(identity.initialCluster());
        }
        return listenPeriodElapsed && contacts.stream().allMatch(contact -> contact.hasState(MemberReport.State.EMPTY))
                ? new RefuseBootstrap(message)
                : new Wait("waiting for a running member to respond, and " + message);
    }

    /// Returns what the running contacts know of their cluster.
    ClusterHistory history() {
        return Contact.history(contacts);
    }

    private List<Contact> contactsMatching(Predicate<Contact> condition) {
        return contacts.stream().filter(condition).toList();
    }

    // Running cluster

    /// Returns the contacts that the flags lead to, if these have a leader. A copy of a member that was started with
    /// `--force-new-cluster` has the same cluster ID, and also announces itself.
    private List<Contact> preferConfigured(List<Contact> running) {
        var urls = new HashSet<>(identity.flagUrls());
        List<Contact> reachable;
        do {
            reachable = running.stream()
                    .filter(contact -> urls.contains(contact.url()))
                    .toList();
        } while (urls.addAll(reachable.stream()
                .flatMap(contact -> contact.knownPeerUrls().stream())
                .toList()));
        return reachable.stream().anyMatch(Contact::hasLeader) ? reachable : running;
    }

    private Decision join(List<Contact> running) {
        var clusters = running.stream()
                .flatMap(contact -> Stream.ofNullable(contact.cluster()))
                .toList();
        var version = clusterVersion(clusters);
        if (version == null) {
            return new Wait("waiting for a member to report its version: " + contacts);
        }
        if (VersionPolicy.isTooNew(version, Releases.NEWEST.withoutPatch())) {
            return new Fail("the cluster has version " + version.shortText() + ", and the newest supported one is "
                    + Releases.NEWEST.shortText());
        }
        var release = Releases.presentedAt(version, Releases.OLDEST);
        if (clusters.stream()
                .flatMap(cluster -> cluster.view().members().stream())
                .anyMatch(this::hasMoved)) {
            return new NewId();
        }
        for (var cluster : clusters) {
            if (cluster.view().members().stream().anyMatch(member -> member.id() == self.getID())) {
                return new Start(self.getID(), cluster.view(), release);
            }
        }
        if (clusters.stream()
                                .map(cluster -> cluster.view().clusterId())
                                .distinct()
                                .count()
                        > 1
                || running.stream()
                                .filter(Contact::isLeader)
                                .map(contact ->
                                        Objects.requireNonNull(contact.report()).getID())
                                .distinct()
                                .count()
                        > 1) {
            return new Wait("waiting until only one cluster responds: " + running);
        }
        var sameNameContacts = running.stream()
                .filter(contact -> contact.report() != null
                        && !self.getName().isEmpty()
                        && contact.report().getName().equals(self.getName()))
                .toList();
        if (!sameNameContacts.isEmpty()) {
            return new Fail("a member named " + Log.sanitize(self.getName()) + " is running at "
                    + Log.sanitize(sameNameContacts.getFirst().url()) + "; stop it, or use another --name");
        }
        var autopilotContacts = running.stream().filter(Contact::hasAutopilot).toList();
        var view = clusters.getFirst().view();
        if (autopilotContacts.isEmpty()) {
            return startAmongEtcdMembers(view, release);
        }
        boolean hasLeader = autopilotContacts.stream().anyMatch(Contact::hasLeader);
        var added = clusters.stream()
                .flatMap(cluster -> cluster.view().members().stream())
                .filter(identity::isUnstartedAtOwnUrl)
                .findFirst();
        if (added.isPresent()) {
            // A leader may be removing that ID at this member's request.
            boolean mayUseAddedId = !hasLeader || !joinRequested;
            if (mayUseAddedId && isUnused(added.get().id(), view)) {
                long id = added.get().id();
                var withoutClaim = contactsMatching(contact -> contact.isMissingClaim(id));
                return withoutClaim.isEmpty()
                        ? new Start(id, view, release)
                        : new Wait("waiting for all members to reserve member " + MemberId.text(id)
                                + " for this one; they must reach its peer URL: " + withoutClaim);
            }
            if (!hasLeader) {
                return new Wait("waiting for a leader, or until all members confirm that member "
                        + MemberId.text(added.get().id()) + " has never run; if it has not, start once without"
                        + " --autopilot: " + contacts);
            }
            if (!listenPeriodElapsed) {
                return new Wait("waiting for all members to list member "
                        + MemberId.text(added.get().id()));
            }
        }
        var obstacle = VoterReachability.obstacle(running, contacts, identity.peerUrls());
        if (!obstacle.isEmpty()) {
            return new Wait(obstacle);
        }
        return new SendJoinRequest(autopilotContacts, view, release, hasLeader);
    }

    /// A voter keeps its ID at any URL, because the quorum may depend on it.
    private boolean hasMoved(Member member) {
        return member.id() == self.getID()
                && member.learner()
                && !PeerUrls.overlap(member.peerUrls(), identity.peerUrls());
    }

    /// Returns the cluster version or, while that is undecided, the lowest release of the members.
    private static @Nullable Version clusterVersion(List<Contact.Cluster> clusters) {
        Version decided = null;
        var releases = new ArrayList<Version>();
        for (var cluster : clusters) {
            var reported = Version.parse(cluster.versions().cluster());
            if (reported != null && VersionPolicy.isDecided(reported)) {
                decided = VersionPolicy.max(decided, reported);
            }
            Stream.ofNullable(Version.parse(cluster.versions().server())).forEach(releases::add);
        }
        return decided != null || releases.isEmpty()
                ? decided
                : VersionPolicy.lowest(releases).withoutPatch();
    }

    /// Returns whether an ID from `member add` has never run: all other members list it as unpublished, and none has
    /// seen it connect or reserved it for another process. One that was just added itself may be empty.
    private boolean isUnused(long id, PeerClient.ClusterView view) {
        boolean allResponded = view.members().stream()
                .allMatch(member -> member.id() == id
                        || contacts.stream()
                                .anyMatch(contact -> member.peerUrls().contains(contact.url())
                                        && (contact.cluster() != null
                                                || (!member.isStarted()
                                                        && contact.hasState(MemberReport.State.EMPTY)))));
        return allResponded
                && contactsMatching(contact -> contact.cluster() != null).stream()
                        .allMatch(contact -> !contact.isIdTakenByOther(self.getID(), id)
                                && contact.members().stream()
                                        .anyMatch(member -> member.id() == id
                                                && member.clientUrls().isEmpty()));
    }

    /// Handles a cluster in which no responding member runs autopilot.
    private Decision startAmongEtcdMembers(PeerClient.ClusterView view, Version release) {
        for (var member : view.members()) {
            if (PeerUrls.overlap(member.peerUrls(), identity.peerUrls()) && isUnused(member.id(), view)) {
                return new Start(member.id(), view, release);
            }
        }
        return new Wait("waiting for a member with --autopilot; without one, all members must be up, and this one must"
                + " be added with 'member add', after 'member remove' if it has run before: " + contacts);
    }

    // New cluster

    private Decision bootstrap(InitialCluster cluster) {
        var members = new ArrayList<Member>();
        for (var name : cluster.names()) {
            var report = name.equals(self.getName()) ? self : reportOf(cluster.urls(name));
            if (report == null || report.getState() != MemberReport.State.EMPTY) {
                return new Wait("waiting for a running member, or for initial member " + Log.sanitize(name)
                        + " to report that it is empty: " + contacts);
            }
            if (!report.getName().equals(name) || !report.getInitialCluster().equals(self.getInitialCluster())) {
                return new Wait("waiting for the member at "
                        + Log.sanitize(cluster.urls(name).getFirst()) + " to have the name " + Log.sanitize(name)
                        + ", the same --initial-cluster and the state new");
            }
            members.add(Member.of(report.getID(), cluster.urls(name), name));
        }
        var knownUrls = Stream.concat(
                        self.getKnownPeerURLsList().stream(),
                        contacts.stream().flatMap(contact -> contact.knownPeerUrls().stream()))
                .filter(url -> !identity.peerUrls().contains(url) && !foreignUrls.contains(url))
                .toList();
        for (var url : knownUrls) {
            if (contactsMatching(contact -> contact.url().equals(url) && contact.hasState(MemberReport.State.EMPTY))
                    .isEmpty()) {
                return new Wait("waiting for " + Log.sanitize(url) + ", which may belong to this member's cluster: "
                        + contactsMatching(contact -> contact.url().equals(url))
                        + "; if it is gone for good, stop the initial members and empty their data directories");
            }
        }
        if (!contactsMatching(contact -> contact.hasState(MemberReport.State.DAMAGED))
                .isEmpty()) {
            return new Wait("waiting for a running member, because a cluster has existed: " + contacts);
        }
        if (!cluster.names().getFirst().equals(self.getName())) {
            return new Wait("waiting for initial member "
                    + Log.sanitize(cluster.names().getFirst()) + " to bootstrap the cluster");
        }
        if (!listenPeriodElapsed) {
            return new Wait("waiting to see whether a running cluster knows this member");
        }
        members.sort((a, b) -> Long.compareUnsigned(a.id(), b.id()));
        return new Bootstrap(new InitialCluster.Resolved(
                MemberId.clusterId(members.stream().map(Member::id).toList()), members));
    }

    private @Nullable MemberReport reportOf(List<String> urls) {
        var responding = contactsMatching(contact -> urls.contains(contact.url()) && contact.report() != null);
        return responding.isEmpty() ? null : responding.getFirst().report();
    }
}
