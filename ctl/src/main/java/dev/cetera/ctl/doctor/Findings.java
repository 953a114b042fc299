package dev.cetera.ctl.doctor;

import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Collects the findings of one examination, and holds the target release on which their severity depends. Confined to
/// one thread.
final class Findings {
    /// The member name of a finding about the whole cluster.
    static final String CLUSTER = "";

    private final Set<Finding> findings = new LinkedHashSet<>();
    private final Map<Long, String> addCommands = new HashMap<>();
    private final Set<Long> autopilotMemberIds = new HashSet<>();
    private final @Nullable Version target;

    Findings(@Nullable Version target) {
        this.target = target;
    }

    @Nullable
    Version target() {
        return target;
    }

    /// Returns whether a target release is set and has the feature.
    boolean targetHas(Feature feature) {
        return feature.in(target);
    }

    /// Returns whether a target release is set and lacks the feature.
    boolean targetLacks(Feature feature) {
        return target != null && !feature.in(target);
    }

    /// Returns the severity of a problem that a running cluster tolerates but that blocks any upgrade or downgrade.
    Severity unsafeWithTarget() {
        return target == null ? Severity.WARNING : Severity.UNSAFE;
    }

    void add(Severity severity, Check check, String member, String message, String remedy) {
        findings.add(new Finding(severity, check.id(), member, message, remedy));
    }

    /// Records a member's name and peer URLs for [#replacementRemedy].
    void describeMember(long id, String name, List<String> peerUrls) {
        addCommands.put(id, Remedies.add(name.isEmpty() ? "NAME" : name, peerUrls));
    }

    /// Whether [#describeMember] has recorded the members, and this one is not among them.
    boolean isGone(long id) {
        return !addCommands.isEmpty() && !addCommands.containsKey(id);
    }

    /// Records that a member runs with `--autopilot`, for [#replacementRemedy].
    void markAutopilot(long id) {
        autopilotMemberIds.add(id);
    }

    /// Returns the remedy that replaces a member with an empty one.
    String replacementRemedy(long id) {
        return autopilotMemberIds.contains(id)
                ? Remedies.REPLACE_BY_AUTOPILOT
                : Remedies.replace(id, addCommands.getOrDefault(id, Remedies.ADD_TEMPLATE));
    }

    void addNotChecked(String member, String message, String remedy) {
        add(Severity.INFO, Check.NOT_CHECKED, member, message, remedy);
    }

    /// Records a check that root could have run. The examination is then incomplete, and must not end as healthy.
    void addDenied(String member, String message) {
        add(Severity.WARNING, Check.NOT_CHECKED, member, message, Remedies.USE_ROOT);
    }

    /// Whether a member has an unsafe finding of one of these checks.
    boolean isUnsafe(String member, Check... checks) {
        var ids = Stream.of(checks).map(Check::id).toList();
        return findings.stream()
                .anyMatch(finding -> finding.severity() == Severity.UNSAFE
                        && finding.member().equals(member)
                        && ids.contains(finding.check()));
    }

    /// Returns the findings by descending severity, then in insertion order.
    List<Finding> sorted() {
        boolean lacksQuorum = isUnsafe(CLUSTER, Check.NO_QUORUM);
        return findings.stream()
                .map(finding -> lacksQuorum ? Remedies.withoutQuorum(finding) : finding)
                .sorted(Comparator.comparing(Finding::severity).reversed())
                .toList();
    }
}
