package dev.cetera.ctl.doctor;

import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.ctl.doctor.MemberState.Sample;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.mvcc.KvHash;
import dev.cetera.version.Feature;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;
import java.util.regex.Pattern;

/// Reports active alarms. It reads them from the status response if the release includes them, because listing alarms
/// needs a quorum and adds an entry to the raft log. Stateless.
final class AlarmChecks {
    private static final Pattern STATUS_ALARM_PATTERN =
            Pattern.compile("(?:memberID:\\s*(\\d{1,20})\\s+)?alarm:\\s*(NOSPACE|CORRUPT)");

    /// The details for a NOSPACE finding.
    ///
    /// @param compactRevision the compaction revision; zero or negative if there is none or it is unknown
    /// @param summary that of [PrefixSizes]; may be empty
    record SpaceUsage(long revision, long compactRevision, String summary) {}

    private AlarmChecks() {}

    /// Reports the alarms of a live cluster.
    ///
    /// @param hashes the members' KV hashes, by member ID
    static void run(ClusterClient client, List<Sample> samples, Map<Long, KvHash> hashes, Findings findings) {
        var members = samples.stream().map(Sample::last).toList();
        var source = members.stream()
                .filter(member -> member.status() == null || !member.status().getIsLearner())
                .max(Comparator.comparingLong(MemberState::appliedIndex))
                .orElse(null);
        if (source == null) {
            return;
        }
        LongFunction<String> names = id -> members.stream()
                .filter(member -> member.id() == id)
                .map(MemberState::name)
                .findFirst()
                .orElse(id == 0 ? Findings.CLUSTER : Long.toHexString(id));
        var alarms = alarms(client, source, findings);
        boolean isFull = alarms.stream().anyMatch(alarm -> alarm.getAlarm() == AlarmType.NOSPACE);
        var hash = hashes.get(source.id());
        var space = new SpaceUsage(
                source.revision(),
                hash == null ? 0 : hash.compactRevision(),
                isFull ? summarize(client, source, findings) : "");
        if (!isFull) {
            StorageChecks.checkHistory(client, source, space.compactRevision(), findings);
        }
        for (var alarm : alarms) {
            report(alarm, names.apply(alarm.getMemberID()), space, findings);
        }
    }

    private static String summarize(ClusterClient client, MemberState member, Findings findings) {
        try {
            return PrefixSizes.ofMember(client, member, PrefixSizes.Purpose.ALARM)
                    .summary();
        } catch (RpcException e) {
            findings.addNotChecked(
                    Findings.CLUSTER,
                    "the largest prefixes: " + e.getMessage(),
                    ClusterClient.isDenied(e) ? Remedies.USE_ROOT : "");
            return "";
        }
    }

    private static List<AlarmMember> alarms(ClusterClient client, MemberState source, Findings findings) {
        if (source.status() != null && Feature.STATUS_ALARMS.in(source.release())) {
            return parse(source.status().getErrorsList());
        }
        if (source.hasNoLeader()) {
            findings.addNotChecked(Findings.CLUSTER, "alarms: listing them needs a leader", "");
            return List.of();
        }
        try {
            return client.call(source.endpoint(), MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance())
                    .getAlarmsList();
        } catch (RpcException e) {
            boolean denied = ClusterClient.isDenied(e);
            findings.add(
                    denied ? Severity.INFO : Severity.WARNING,
                    Check.NOT_CHECKED,
                    Findings.CLUSTER,
                    "alarms: " + e.getMessage(),
                    denied ? Remedies.USE_ROOT : "ceteractl alarm list");
            return List.of();
        }
    }

    private static List<AlarmMember> parse(List<String> errors) {
        var alarms = new ArrayList<AlarmMember>();
        for (var error : errors) {
            var match = STATUS_ALARM_PATTERN.matcher(error);
            if (match.find()) {
                alarms.add(AlarmMember.newBuilder()
                        .setMemberID(match.group(1) == null ? 0 : Long.parseUnsignedLong(match.group(1)))
                        .setAlarm(AlarmType.valueOf(match.group(2)))
                        .build());
            }
        }
        return alarms;
    }

    static void report(AlarmMember alarm, String member, SpaceUsage space, Findings findings) {
        switch (alarm.getAlarm()) {
            case CORRUPT ->
                findings.add(
                        Severity.UNSAFE,
                        Check.ALARM_CORRUPT,
                        member,
                        "the CORRUPT alarm is active, so the cluster refuses requests for keys",
                        corruptionRemedy(alarm.getMemberID(), findings));
            case NOSPACE ->
                findings.add(
                        findings.target() == null ? Severity.UNSAFE : Severity.WARNING,
                        Check.ALARM_NOSPACE,
                        member,
                        "the NOSPACE alarm is active, so the cluster refuses writes" + space.summary(),
                        StorageChecks.reclaimRemedy(space.revision(), space.compactRevision())
                                + "\nceteractl alarm disarm");
            case NONE, UNRECOGNIZED -> {}
        }
    }

    private static String corruptionRemedy(long memberId, Findings findings) {
        if (memberId == 0) {
            return "# Replace the members whose hashes differ.\nceteractl alarm disarm";
        }
        return findings.isGone(memberId)
                ? "ceteractl alarm disarm\n# Its member is no longer in the cluster, as after a removal or a restore."
                : findings.replacementRemedy(memberId) + "\nceteractl alarm disarm";
    }
}
