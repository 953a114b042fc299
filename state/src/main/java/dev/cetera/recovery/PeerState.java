package dev.cetera.recovery;

import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.cluster.Member;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// What a survivor has found at the URLs of another member. Immutable.
///
/// @param report null if the query has failed
/// @param error why it has failed
/// @param listeningUrl a URL that accepts connections although the query has failed; empty if there is none
public record PeerState(@Nullable MemberReport report, String error, String listeningUrl) {
    private static final Pattern LOCAL_URL =
            Pattern.compile("unixs?:.*|\\w+://(localhost|127\\.[\\d.]+|0\\.0\\.0\\.0|\\[::1?]|):\\d+");

    public static PeerState of(MemberReport report) {
        return new PeerState(report, "", "");
    }

    /// Looks for a sign of life from a member whose query has failed.
    public static CompletableFuture<PeerState> probe(
            Member member, String error, Function<String, CompletableFuture<Boolean>> isListening) {
        return Stream.concat(member.peerUrls().stream(), member.clientUrls().stream())
                .map(url -> isListening.apply(url).thenApply(listens -> listens ? url : ""))
                .reduce(
                        CompletableFuture.completedFuture(""),
                        (first, second) -> first.thenCombine(second, (url, next) -> url.isEmpty() ? next : url))
                .thenApply(url -> new PeerState(null, error.replaceAll("\\p{Cntrl}", "."), url));
    }

    /// Returns the other members, without the client URLs that may lead to a different process: those that the survivor
    /// advertises too, such as a load balancer's, and the loopback URLs of another host.
    public static List<Member> peersOf(long survivorId, List<Member> members) {
        var ownUrls = members.stream()
                .filter(member -> member.id() == survivorId)
                .flatMap(member -> member.clientUrls().stream())
                .toList();
        var isLocal = LOCAL_URL.asMatchPredicate();
        return members.stream()
                .filter(member -> member.id() != survivorId)
                .map(member -> {
                    boolean sharesHost = member.peerUrls().stream().anyMatch(isLocal);
                    var clientUrls = member.clientUrls().stream()
                            .filter(url -> !ownUrls.contains(url) && (sharesHost || !isLocal.test(url)))
                            .toList();
                    return new Member(member.id(), member.peerUrls(), member.name(), clientUrls, member.learner());
                })
                .toList();
    }

    /// Returns whether a process is there whose state is unknown.
    public boolean mayBeRunning() {
        return !listeningUrl.isEmpty();
    }

    /// Returns the later state, unless that is silence: a member that was just there may be restarting.
    public PeerState updatedBy(PeerState later) {
        return later.report != null || later.mayBeRunning() ? later : this;
    }

    /// Returns whether a member of that cluster has responded. etcd reports no cluster ID.
    public boolean runsIn(long clusterId) {
        return report != null
                && report.getState() == MemberReport.State.RUNNING
                && (report.getClusterID() == 0 || report.getClusterID() == clusterId);
    }

    /// Returns 0 if it is unknown. etcd reports only the applied index.
    public long commitIndex() {
        return report == null ? 0 : Math.max(report.getCommitIndex(), report.getAppliedIndex());
    }

    /// Returns the index of the last entry that a recovery would keep, or 0 if it is unknown.
    public long lastIndex() {
        return report == null ? 0 : report.getLastIndex();
    }

    /// Returns the term at [#lastIndex].
    public long lastTerm() {
        return report == null ? 0 : report.getLastTerm();
    }

    /// Describes a failed query, as the predicate of a sentence about the member.
    public String describeFailure() {
        return (mayBeRunning()
                        ? "accepts connections at " + listeningUrl + ", but cannot be queried"
                        : "does not respond")
                + (error.isEmpty() ? "" : " (" + error + ")");
    }
}
