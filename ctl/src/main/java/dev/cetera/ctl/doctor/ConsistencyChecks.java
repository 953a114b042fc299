package dev.cetera.ctl.doctor;

import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.ctl.doctor.MemberState.Sample;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Compares the revisions, auth revisions and member lists of live members. A value counts only if it was the same in
/// both samples of its member. Stateless.
final class ConsistencyChecks {
    private static final String REPLACE_DIFFERING = "# Replace the member that differs:\n" + Remedies.REPLACE_TEMPLATE;

    private ConsistencyChecks() {}

    static void run(List<Sample> allSamples, Findings findings) {
        var byIndex = allSamples.stream()
                .filter(sample -> isStable(sample, MemberState::appliedIndex)
                        && sample.last().appliedIndex() > 0)
                .collect(Collectors.groupingBy(sample -> sample.last().appliedIndex()));
        byIndex.forEach((index, samples) -> {
            var revisions = differences(samples, member -> textIfKnown(member.revision()));
            if (!revisions.isEmpty()) {
                reportRevisionMismatch(index, revisions, findings);
            }
        });
        long commitIndex = allSamples.stream()
                .mapToLong(sample -> sample.first().committedIndex())
                .max()
                .orElse(0);
        var upToDate = allSamples.stream()
                .filter(sample -> sample.last().appliedIndex() >= commitIndex)
                .toList();
        var authRevisions = differences(upToDate, member -> textIfKnown(member.authRevision()));
        if (!authRevisions.isEmpty()) {
            reportAuthRevisionMismatch(authRevisions, findings);
        }
        var lists = differences(upToDate, member -> describe(member.members()));
        if (!lists.isEmpty()) {
            findings.add(
                    Severity.WARNING,
                    Check.MEMBER_LIST_MISMATCH,
                    Findings.CLUSTER,
                    "members disagree about the membership: " + lists,
                    Remedies.EXAMINE_DIRECTORY);
        }
    }

    static void reportRevisionMismatch(long index, String revisions, Findings findings) {
        findings.add(
                Severity.UNSAFE,
                Check.REVISION_MISMATCH,
                Findings.CLUSTER,
                "members have different revisions after the same entry " + index + ": " + revisions,
                REPLACE_DIFFERING);
    }

    static void reportAuthRevisionMismatch(String revisions, Findings findings) {
        findings.add(
                Severity.WARNING,
                Check.AUTH_REVISION_MISMATCH,
                Findings.CLUSTER,
                "members have different auth revisions, so some may reject writes that others apply: " + revisions,
                REPLACE_DIFFERING);
    }

    private static String textIfKnown(long value) {
        return value == 0 ? "" : Long.toString(value);
    }

    private static String describe(List<Member> members) {
        return members.stream()
                .sorted(Comparator.comparingLong(Member::getID))
                .map(member -> Long.toHexString(member.getID()) + (member.getIsLearner() ? "(learner)" : "") + "="
                        + member.getPeerURLsList().stream().sorted().collect(Collectors.joining(",")))
                .collect(Collectors.joining(" "));
    }

    private static boolean isStable(Sample sample, Function<MemberState, ?> value) {
        return value.apply(sample.first()).equals(value.apply(sample.last()));
    }

    /// Lists each value with its members; empty if they agree. An empty value is unknown.
    private static String differences(List<Sample> samples, Function<MemberState, String> value) {
        var members = samples.stream()
                .filter(sample -> isStable(sample, value))
                .map(Sample::last)
                .filter(member -> !value.apply(member).isEmpty())
                .toList();
        return differences(members, MemberState::name, value);
    }

    /// Lists each value with the names of the members that have it; empty if they all have the same.
    static <M> String differences(List<M> members, Function<M, String> name, Function<M, String> value) {
        var names = members.stream()
                .collect(
                        Collectors.groupingBy(value, TreeMap::new, Collectors.mapping(name, Collectors.joining(", "))));
        return names.size() < 2
                ? ""
                : names.entrySet().stream()
                        .map(entry -> entry.getKey() + " on " + entry.getValue())
                        .collect(Collectors.joining("; "));
    }
}
