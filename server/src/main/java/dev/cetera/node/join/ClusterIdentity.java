package dev.cetera.node.join;

import dev.cetera.cluster.BadClusterException;
import dev.cetera.cluster.InitialCluster;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.PeerUrls;
import dev.cetera.config.Clustering;
import dev.cetera.config.MemberSetting;
import dev.cetera.logs.Log;
import dev.cetera.node.StartException;
import dev.cetera.node.bootstrap.ClusterHistory;
import dev.cetera.node.spi.MemberConfig;
import java.util.List;
import java.util.stream.Stream;

/// The cluster that the flags and files of a waiting member describe. It tells that cluster from others, because an
/// address that responds, or a caller, may belong to any. Immutable.
///
/// The first rule that applies to a cluster decides:
///
/// 1. It lists the ID that the member has drawn: own.
/// 2. The member's damaged directory names a cluster: own if the IDs are equal, and otherwise foreign.
/// 3. It responds at a URL of the flags, and `member add` has added the URL of a member that cannot bootstrap: own.
/// 4. It is known to have another token than the member's explicit one: foreign.
/// 5. It responds at a URL of `--join`: own.
/// 6. It responds at a URL of `--initial-cluster`, and has had that name there: own, unless it has most of those names
///    at other URLs.
/// 7. It has had no name and URL of `--initial-cluster`: foreign, but uncertain if it knows the member's URL from a
///    `--join` or an unstarted member.
/// 8. It has had the member, which cannot bootstrap, and another URL of its flags: own.
/// 9. It has had all initial members, and the member may bootstrap: own, but uncertain if only the cluster has a token.
///
/// Any other cluster is uncertain.
///
/// @param joinId the ID under which the member waits
/// @param clusterId the cluster of its damaged directory, or 0
/// @param mayBootstrap whether it is an initial member with the state `new`
/// @param tokenHashes see [ClusterHistory#explicitToken]
record ClusterIdentity(
        long joinId,
        long clusterId,
        String name,
        List<String> peerUrls,
        InitialCluster initialCluster,
        boolean mayBootstrap,
        List<String> joinUrls,
        List<Long> tokenHashes) {
    enum Kind {
        OWN,
        /// Ignored.
        FOREIGN,
        /// Not joined, but it prevents a bootstrap.
        UNCERTAIN
    }

    /// Whose a contact is.
    ///
    /// @param reason a phrase that follows the contact's URL; empty for [Kind#OWN]
    record Match(Kind kind, String reason) {
        static final Match OWN = new Match(Kind.OWN, "");
    }

    ClusterIdentity {
        peerUrls = List.copyOf(peerUrls);
        joinUrls = List.copyOf(joinUrls);
        tokenHashes = List.copyOf(tokenHashes);
    }

    static ClusterIdentity of(MemberConfig config, long joinId, long clusterId) throws StartException {
        try {
            var initialCluster = InitialCluster.parse(config.initialCluster());
            boolean isInitialMember = initialCluster.names().contains(config.name());
            if (isInitialMember) {
                initialCluster.check(config.name());
            }
            return new ClusterIdentity(
                    joinId,
                    clusterId,
                    config.name(),
                    config.peerUrls(),
                    initialCluster,
                    isInitialMember && config.clustering().beginning() == Clustering.Beginning.FOUND,
                    config.settings().get(MemberSetting.JOIN).stream()
                            .map(Object::toString)
                            .toList(),
                    ClusterHistory.explicitToken(config));
        } catch (BadClusterException e) {
            throw new StartException(String.valueOf(e.getMessage()), e);
        }
    }

    /// Classifies one of the contacts. One that has not responded counts as [Kind#OWN].
    Match match(Contact contact, List<Contact> contacts) {
        var cluster = contact.cluster();
        if (cluster == null) {
            return contact.report() != null
                            && ClusterHistory.of(contact.report()).hasDifferentToken(tokenHashes)
                    ? new Match(Kind.FOREIGN, "has another --initial-cluster-token")
                    : Match.OWN;
        }
        long id = cluster.view().clusterId();
        var match = match(
                id,
                contacts.stream()
                        .filter(other -> other.cluster() != null
                                && other.cluster().view().clusterId() == id)
                        .toList());
        return match.kind() == Kind.OWN
                ? match
                : new Match(match.kind(), "belongs to cluster " + MemberId.text(id) + ", " + match.reason());
    }

    private Match match(long id, List<Contact> cluster) {
        var members =
                cluster.stream().flatMap(contact -> contact.members().stream()).toList();
        if (members.stream().anyMatch(member -> member.id() == joinId)) {
            return Match.OWN;
        }
        if (clusterId != 0) {
            return id == clusterId
                    ? Match.OWN
                    : new Match(
                            Kind.FOREIGN,
                            "and the damaged directory to cluster " + MemberId.text(clusterId)
                                    + "; to change clusters, empty the directory");
        }
        var history = Contact.history(cluster);
        boolean atJoinUrl = cluster.stream().anyMatch(contact -> joinUrls.contains(contact.url()));
        // As in etcd, 'member add' needs neither the token nor the others' names.
        if (!mayBootstrap
                && members.stream().anyMatch(this::isUnstartedAtOwnUrl)
                && (atJoinUrl
                        || initialCluster.names().stream()
                                .anyMatch(memberName -> respondsAtUrlOf(memberName, cluster)))) {
            return Match.OWN;
        }
        if (history.hasDifferentToken(tokenHashes)) {
            return new Match(Kind.FOREIGN, "which has another --initial-cluster-token");
        }
        return atJoinUrl ? Match.OWN : matchNames(cluster, members, history);
    }

    private Match matchNames(List<Contact> cluster, List<Member> members, ClusterHistory history) {
        var knownNames = initialCluster.names().stream()
                .filter(memberName -> history.hasMember(memberName, initialCluster.urls(memberName))
                        || respondsWithName(memberName, cluster))
                .toList();
        long atOtherUrls = initialCluster.names().stream()
                .filter(memberName -> !knownNames.contains(memberName)
                        && members.stream().anyMatch(member -> member.name().equals(memberName)))
                .count();
        if (knownNames.stream().anyMatch(memberName -> respondsAtUrlOf(memberName, cluster))) {
            return atOtherUrls <= knownNames.size()
                    ? Match.OWN
                    : uncertain("which has most members of --initial-cluster at other URLs");
        }
        // No URL of the flags leads to this cluster: it has called this member, or another one that waits.
        boolean knowsSelf = history.hasMember(name, peerUrls)
                || (!mayBootstrap && members.stream().anyMatch(this::isUnstartedAtOwnUrl));
        if (knownNames.isEmpty() && !knowsSelf) {
            if (members.stream().anyMatch(this::isUnstartedAtOwnUrl)) {
                return uncertain("which has an unstarted member at this member's URL");
            }
            return history.isOnlyJoinUrl(peerUrls)
                    ? uncertain("which has this member's URL in a --join")
                    : new Match(Kind.FOREIGN, "which has had no member of --initial-cluster");
        }
        boolean knowsFormerMembers = cluster.stream().anyMatch(Contact::reportsHistory);
        if (!mayBootstrap) {
            return knowsSelf && (!knowsFormerMembers || knowsAnotherUrl(history))
                    ? Match.OWN
                    : uncertain("which knows only some members that the flags name");
        }
        if (knowsFormerMembers ? knownNames.size() < initialCluster.names().size() : atOtherUrls > 0) {
            return uncertain("which has had only some members of --initial-cluster");
        }
        return tokenHashes.isEmpty() && history.excludesDefaultToken()
                ? uncertain("which has an --initial-cluster-token that this member lacks")
                : Match.OWN;
    }

    private Match uncertain(String reason) {
        return new Match(
                Kind.UNCERTAIN,
                reason + "; to join it, give " + Log.sanitize(name)
                        + " that URL in --join, or else another name and --initial-cluster-token");
    }

    /// Returns whether a member has this one's URL and no name, as after `member add`.
    boolean isUnstartedAtOwnUrl(Member member) {
        return !member.isStarted() && PeerUrls.overlap(member.peerUrls(), peerUrls);
    }

    /// Returns whether the cluster responds at a URL of an initial member.
    private boolean respondsAtUrlOf(String initialName, List<Contact> cluster) {
        return cluster.stream()
                .anyMatch(contact -> initialCluster.urls(initialName).contains(contact.url()));
    }

    /// Returns whether the member at a URL of an initial member has that name. It may advertise another URL.
    private boolean respondsWithName(String initialName, List<Contact> cluster) {
        return cluster.stream()
                .anyMatch(contact -> initialCluster.urls(initialName).contains(contact.url())
                        && contact.report() != null
                        && contact.report().getName().equals(initialName));
    }

    /// Returns whether the cluster has had a URL that the flags give for another member, or they give none.
    private boolean knowsAnotherUrl(ClusterHistory history) {
        var otherUrls = flagUrls();
        return otherUrls.isEmpty()
                || history.members().stream().anyMatch(knownMember -> otherUrls.contains(knownMember.getPeerURL()));
    }

    /// Returns the URLs of `--initial-cluster` and `--join`, except this member's.
    List<String> flagUrls() {
        return Stream.concat(
                        initialCluster.names().stream()
                                .filter(memberName -> !memberName.equals(name))
                                .flatMap(memberName -> initialCluster.urls(memberName).stream()),
                        joinUrls.stream())
                .filter(url -> !peerUrls.contains(url))
                .toList();
    }
}
