package dev.cetera.ctl.health;

import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.api.ceterapb.MemberStatus;
import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.version.Version;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The members of a cluster that serve, as one round of requests has found them. Immutable.
///
/// A response counts for the member whose ID it carries. Members often advertise the same URL, such as etcd's default,
/// so a response at a member's URL shows nothing about that member.
///
/// @param clusterId 0 if it is unknown
/// @param members empty if no endpoint returned the member list
/// @param endpoints the given endpoints, and then the client URLs of the members that did not respond at those
/// @param assessment the view of a Cetera member, which knows the faults that failover hides from clients; empty if
///     no such member serves
/// @param version the cluster version; null if it is unknown
public record ClusterHealth(
        long clusterId,
        List<Member> members,
        List<Endpoint> endpoints,
        ClusterStatusResponse assessment,
        @Nullable Version version) {
    /// The smallest number of voters whose quorum outlasts the stop of one.
    public static final int MIN_REDUNDANT_VOTERS = 3;

    public List<Member> voters() {
        return members.stream().filter(member -> !member.getIsLearner()).toList();
    }

    public List<Member> healthyVoters() {
        return voters().stream().filter(voter -> problemOf(voter).isEmpty()).toList();
    }

    /// Returns an endpoint at which a voter serves. There is one only while a quorum works.
    public Optional<Endpoint> servingVoter() {
        return servingVoters().stream().findFirst();
    }

    /// Returns all endpoints at which a voter serves.
    public List<Endpoint> servingVoters() {
        return endpoints.stream()
                .filter(endpoint -> endpoint.serves() && !endpoint.isOutside(clusterId))
                .filter(endpoint -> voters().stream().anyMatch(voter -> voter.getID() == endpoint.memberId()))
                .toList();
    }

    /// Returns the best response that carries a member's ID.
    public Optional<Endpoint> endpointOf(long memberId) {
        return endpoints.stream()
                .filter(endpoint -> endpoint.memberId() == memberId && !endpoint.isOutside(clusterId))
                .min(Comparator.comparing(Endpoint::state));
    }

    /// Returns why a voter or learner does not serve at any of the endpoints.
    public Optional<String> whyNotServing(long memberId) {
        var endpoint = endpointOf(memberId).orElse(null);
        if (endpoint != null) {
            return endpoint.serves() ? Optional.empty() : Optional.of(endpoint.failure());
        }
        var silent = endpoints.stream().filter(other -> other.memberId() == 0).findFirst();
        return Optional.of(silent.map(Endpoint::failure).orElse("no endpoint is member " + describe(memberId)));
    }

    /// Returns the highest revision at which a member serves, or 0.
    public long revision() {
        return endpoints.stream()
                .filter(endpoint -> endpoint.serves() && !endpoint.isOutside(clusterId))
                .mapToLong(Endpoint::revision)
                .max()
                .orElse(0);
    }

    /// Returns a member's name and ID.
    public String describe(long memberId) {
        var id = Long.toHexString(memberId);
        return members.stream()
                .filter(member ->
                        member.getID() == memberId && !member.getName().isEmpty())
                .map(member -> member.getName() + " (" + id + ")")
                .findFirst()
                .orElse(id);
    }

    /// Returns a Cetera member's view of a member.
    public Optional<MemberStatus> assessmentOf(long memberId) {
        return assessment.getMembersList().stream()
                .filter(member -> member.getID() == memberId)
                .findFirst();
    }

    /// Returns why not all voters are healthy; empty if they are.
    public List<String> voterProblems() {
        if (members.isEmpty()) {
            return List.of(
                    endpoints.stream().anyMatch(Endpoint::serves)
                            ? "no endpoint returns the member list; beside a learner, also give a voter in --endpoints"
                            : "no endpoint returns the member list");
        }
        var problems = new ArrayList<String>();
        voters().forEach(voter -> problemOf(voter).ifPresent(problems::add));
        if (problems.isEmpty() && toleratesNoFailure()) {
            problems.add("the cluster tolerates no failure: " + describeFaults());
        }
        return List.copyOf(problems);
    }

    /// Returns whether a Cetera member reports that the stop of a voter may end the quorum of three voters or more.
    public boolean toleratesNoFailure() {
        return voters().size() >= MIN_REDUNDANT_VOTERS
                && assessment.getMembersCount() > 0
                && assessment.getFailureTolerance() == 0;
    }

    private String describeFaults() {
        var faults = assessment.getMembersList().stream()
                .filter(member -> member.getFaultsCount() > 0 || member.getHealth() != MemberStatus.Health.HEALTHY)
                .map(member -> "member " + describe(member.getID()) + " is " + condition(member))
                .collect(Collectors.joining(", and "));
        return faults.isEmpty() ? "see 'ceteractl cluster status'" : faults;
    }

    private static String condition(MemberStatus member) {
        return member.getFaultsCount() > 0
                ? String.join(", and ", member.getFaultsList())
                : member.getHealth().name().toLowerCase(Locale.ROOT);
    }

    /// Returns why a voter is not healthy.
    public Optional<String> problemOf(Member voter) {
        var prefix = "voter " + describe(voter.getID());
        var endpoint = endpointOf(voter.getID()).orElse(null);
        if (endpoint == null) {
            return Optional.of(prefix + " does not respond (" + silenceOf(voter)
                    + "); start it, or add its address to --endpoints");
        }
        if (!endpoint.serves()) {
            return Optional.of(prefix + " does not serve (" + endpoint.failure() + ")");
        }
        // It serves, so UNREACHABLE describes only the observer's link to it, which the failure tolerance covers.
        return assessmentOf(voter.getID())
                .filter(member -> member.getHealth() != MemberStatus.Health.HEALTHY
                        && member.getHealth() != MemberStatus.Health.UNREACHABLE)
                .map(member -> prefix + " is " + condition(member));
    }

    private String silenceOf(Member member) {
        var causes = endpoints.stream()
                .filter(endpoint -> member.getClientURLsList().contains(endpoint.url()))
                .map(endpoint ->
                        endpoint.memberId() == 0 ? endpoint.failure() : endpoint.url() + ": another member responds")
                .collect(Collectors.joining("; "));
        return causes.isEmpty() ? "it has no client URL" : causes;
    }
}
