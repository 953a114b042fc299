package dev.cetera.node.join;

import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.cluster.Member;
import dev.cetera.logs.Log;
import dev.cetera.node.bootstrap.ClusterHistory;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.PeerException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// What a peer URL has responded to a member that waits to start. Immutable.
///
/// @param report null if the query failed
/// @param cluster its cluster, or null if it is not running
/// @param failure why the query failed, or empty
record Contact(
        String url, @Nullable MemberReport report, @Nullable Cluster cluster, String failure) {
    /// A cluster as one running member describes it.
    record Cluster(PeerClient.ClusterView view, PeerClient.Versions versions) {}

    /// Queries a peer URL. The future never fails.
    static CompletableFuture<Contact> query(PeerClient client, String url) {
        return client.report(url)
                .thenCompose(report -> report.getState() == MemberReport.State.RUNNING
                        ? client.members(url)
                                .thenCompose(view -> client.versions(Member.of(0, List.of(url), ""))
                                        .thenApply(versions -> running(url, report, new Cluster(view, versions))))
                        : CompletableFuture.completedFuture(new Contact(url, report, null, "")))
                .exceptionally(error -> failed(
                        url, Log.sanitize(String.valueOf(PeerException.of(error).getMessage()))));
    }

    private static Contact running(String url, MemberReport report, Cluster cluster) {
        return report.getClusterID() == 0
                        || report.getClusterID() == cluster.view().clusterId()
                ? new Contact(url, report, cluster, "")
                : failed(url, Log.sanitize(url) + " leads to more than one cluster");
    }

    static Contact failed(String url, String reason) {
        return new Contact(url, null, null, reason);
    }

    /// Returns what the running ones of these contacts know of their cluster, including its present members.
    static ClusterHistory history(List<Contact> contacts) {
        var history = ClusterHistory.NONE;
        for (var contact : contacts) {
            if (contact.report != null && contact.cluster != null) {
                history = history.withMembers(ClusterHistory.of(contact.report))
                        .withMembers(contact.members().stream()
                                .filter(Member::isStarted)
                                .toList());
            }
        }
        return history;
    }

    /// Returns the size of the leader's backend, which a new member receives, or else of the largest that is reported.
    static long backendBytes(List<Contact> contacts) {
        boolean leaderResponds = contacts.stream().anyMatch(Contact::isLeader);
        return contacts.stream()
                .filter(contact -> !leaderResponds || contact.isLeader())
                .mapToLong(contact -> contact.report == null ? 0 : contact.report.getBackendBytes())
                .max()
                .orElse(0);
    }

    boolean hasState(MemberReport.State state) {
        return report != null && report.getState() == state;
    }

    boolean hasLeader() {
        return report != null && report.getLeader() != 0;
    }

    boolean isLeader() {
        return report != null && report.getLeader() != 0 && report.getLeader() == report.getID();
    }

    boolean reportsHistory() {
        return report != null && report.getHistoryCount() > 0;
    }

    /// Returns whether it has recorded that a member has a name, has connected, or is reserved for another process.
    boolean isIdTakenByOther(long claimant, long id) {
        return report != null
                && report.getHistoryList().stream()
                        .anyMatch(knownMember -> knownMember.getID() == id && knownMember.getClaimant() != claimant);
    }

    /// Returns whether it keeps claims, and has not stored one to this member.
    boolean isMissingClaim(long id) {
        return report != null && hasAutopilot() && !ClusterHistory.of(report).hasId(id);
    }

    boolean hasAutopilot() {
        return report != null && report.getAutopilot();
    }

    List<Member> members() {
        return cluster == null ? List.of() : cluster.view().members();
    }

    /// Returns the peer URLs of the cluster that it belongs to or has seen.
    List<String> knownPeerUrls() {
        return Stream.concat(
                        members().stream().flatMap(member -> member.peerUrls().stream()),
                        report == null ? Stream.empty() : report.getKnownPeerURLsList().stream())
                .toList();
    }

    /// Returns the URL with its state, for the log.
    @Override
    public String toString() {
        return report == null
                ? failure
                : Log.sanitize(url) + " is " + report.getState().name().toLowerCase(Locale.ROOT);
    }
}
