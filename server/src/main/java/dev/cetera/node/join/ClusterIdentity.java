package dev.cetera.node.join;

import dev.cetera.cluster.BadClusterException;
import dev.cetera.cluster.InitialCluster;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.config.Clustering;
import dev.cetera.config.MemberSetting;
import dev.cetera.logs.Log;
import dev.cetera.node.StartException;
import dev.cetera.node.bootstrap.ClusterHistory;
import dev.cetera.node.spi.MemberConfig;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/// The cluster that the flags and files of a waiting member describe. It tells that cluster from others, because an
/// address that responds, or a caller, may belong to any. Immutable.
///
/// @param joinId the ID under which the member waits
/// @param clusterId the cluster of its damaged directory, or 0
/// @param mayBootstrap whether it is an initial member with the state `new`
/// @param token see [ClusterHistory#explicitToken]
record ClusterIdentity(
        long joinId,
        long clusterId,
        String name,
        List<String> peerUrls,
        InitialCluster initial,
        boolean mayBootstrap,
        List<String> joinUrls,
        List<Long> token) {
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
        token = List.copyOf(token);
    }

    static ClusterIdentity of(MemberConfig config, long joinId, long clusterId) throws StartException {
        try {
            var initial = InitialCluster.parse(config.initialCluster());
            boolean named = initial.names().contains(config.name());
            if (named) {
                initial.check(config.name());
            }
            return new ClusterIdentity(
                    joinId,
                    clusterId,
                    config.name(),
                    config.peerUrls(),
                    initial,
                    named && config.clustering().beginning() == Clustering.Beginning.FOUND,
                    config.settings().get(MemberSetting.JOIN).stream()
                            .map(Object::toString)
                            .toList(),
                    ClusterHistory.explicitToken(config));
        } catch (BadClusterException bad) {
            throw new StartException(String.valueOf(bad.getMessage()), bad);
        }
    }

    /// Classifies one of the contacts. One that has not responded counts as [Kind#OWN].
    Match match(Contact contact, List<Contact> all) {
        var cluster = contact.cluster();
        if (cluster == null) {
            return contact.report() != null
                            && ClusterHistory.of(contact.report()).contradicts(token)
                    ? new Match(Kind.FOREIGN, "has another --initial-cluster-token")
                    : Match.OWN;
        }
        long id = cluster.view().clusterId();
        var match = match(
                id,
                all.stream()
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
                && members.stream().anyMatch(this::isAddedForThis)
                && (atJoinUrl || initial.names().stream().anyMatch(each -> respondsFor(each, cluster)))) {
            return Match.OWN;
        }
        if (history.contradicts(token)) {
            return new Match(Kind.FOREIGN, "which has another --initial-cluster-token");
        }
        return atJoinUrl ? Match.OWN : matchNames(cluster, members, history);
    }

    private Match matchNames(List<Contact> cluster, List<Member> members, ClusterHistory history) {
        var known = initial.names().stream()
                .filter(each -> history.knows(each, initial.urls(each)) || respondsAs(each, cluster))
                .toList();
        long elsewhere = initial.names().stream()
                .filter(each -> !known.contains(each)
                        && members.stream().anyMatch(member -> member.name().equals(each)))
                .count();
        if (known.stream().anyMatch(each -> respondsFor(each, cluster))) {
            return elsewhere <= known.size()
                    ? Match.OWN
                    : uncertain("which has most members of --initial-cluster at other URLs");
        }
        // No URL of the flags leads to this cluster: it has called this member, or another one that waits.
        boolean knowsThis = history.knows(name, peerUrls)
                || (!mayBootstrap && members.stream().anyMatch(this::isAddedForThis));
        if (known.isEmpty() && !knowsThis) {
            if (members.stream().anyMatch(this::isAddedForThis)) {
                return uncertain("which has an unstarted member at this member's URL");
            }
            return history.knowsOnlyAsJoinUrl(peerUrls)
                    ? uncertain("which has this member's URL in a --join")
                    : new Match(Kind.FOREIGN, "which has had no member of --initial-cluster");
        }
        boolean knowsFormerMembers = cluster.stream().anyMatch(Contact::reportsHistory);
        if (!mayBootstrap) {
            return knowsThis && (!knowsFormerMembers || knowsAnotherUrl(history))
                    ? Match.OWN
                    : uncertain("which knows only some members that the flags name");
        }
        if (knowsFormerMembers ? known.size() < initial.names().size() : elsewhere > 0) {
            return uncertain("which has had only some members of --initial-cluster");
        }
        return token.isEmpty() && history.excludesDefaultToken()
                ? uncertain("which has an --initial-cluster-token that this member lacks")
                : Match.OWN;
    }

    private Match uncertain(String reason) {
        return new Match(
                Kind.UNCERTAIN,
                reason + "; to join it, give " + Log.shown(name)
                        + " that URL in --join, or else another name and --initial-cluster-token");
    }

    /// Returns whether a member has this one's URL and no name, as after `member add`.
    boolean isAddedForThis(Member member) {
        return !member.started() && !Collections.disjoint(member.peerUrls(), peerUrls);
    }

    /// Returns whether the cluster responds at a URL of an initial member.
    private boolean respondsFor(String initialName, List<Contact> cluster) {
        return cluster.stream().anyMatch(contact -> initial.urls(initialName).contains(contact.url()));
    }

    /// Returns whether the member at a URL of an initial member has that name. It may advertise another URL.
    private boolean respondsAs(String initialName, List<Contact> cluster) {
        return cluster.stream()
                .anyMatch(contact -> initial.urls(initialName).contains(contact.url())
                        && contact.report() != null
                        && contact.report().getName().equals(initialName));
    }

    /// Returns whether the cluster has had a URL that the flags give for another member, or they give none.
    private boolean knowsAnotherUrl(ClusterHistory history) {
        var others = flagUrls();
        return others.isEmpty() || history.members().stream().anyMatch(known -> others.contains(known.getPeerURL()));
    }

    /// Returns the URLs of `--initial-cluster` and `--join`, except this member's.
    List<String> flagUrls() {
        return Stream.concat(
                        initial.names().stream()
                                .filter(each -> !each.equals(name))
                                .flatMap(each -> initial.urls(each).stream()),
                        joinUrls.stream())
                .filter(url -> !peerUrls.contains(url))
                .toList();
    }
}
