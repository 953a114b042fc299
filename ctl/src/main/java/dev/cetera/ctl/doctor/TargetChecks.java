package dev.cetera.ctl.doctor;

import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import java.util.List;
import java.util.stream.Collectors;

/// Finds content in a stopped member's files that another release of Go etcd rejects, crashes on or treats differently.
/// Stateless.
final class TargetChecks {
    private static final int MAX_NAMES = 5;

    private TargetChecks() {}

    /// Checks the content that can differ between the members of a cluster.
    static void checkFiles(StoppedMember member, Findings findings) {
        var target = findings.target();
        if (target != null) {
            checkV2Entries(member, target, findings);
            checkNewerContent(member, target, findings);
        }
        var backend = member.backend();
        if (Feature.RAFT_META_KEYS.in(backend.membership().version())
                && backend.storageVersion() == null
                && !backend.hasConfState()
                && !findings.targetLacks(Feature.STORAGE_VERSION)) {
            findings.add(
                    target == null ? Severity.INFO : Severity.WARNING,
                    Check.MISSING_CONF_STATE,
                    member.name(),
                    "its backend has no confState, without which etcd 3.6.0 to 3.6.4 cannot detect the storage version",
                    "# Upgrade to etcd 3.6.5 or later, or to Cetera.");
        }
    }

    private static void checkV2Entries(StoppedMember member, Version target, Findings findings) {
        var log = member.log();
        boolean skipsV2Entries = Feature.SKIPS_V2_MEMBERSHIP_ENTRIES.in(target);
        int count = skipsV2Entries || Feature.READS_V2_ENTRIES.in(target) ? log.customV2Entries() : log.v2Entries();
        if (count > 0 && !Feature.V2_API.in(target)) {
            findings.add(
                    Severity.UNSAFE,
                    Check.V2_ENTRIES,
                    member.name(),
                    "etcd " + target.shortText() + " would crash at " + formatEntryCount(count)
                            + " of the v2 API in its WAL",
                    "# The member needs a snapshot after them. With Cetera on all members:\nceteractl cluster upgrade "
                            + target.shortText()
                            + "\n# With Go etcd: upgrade one release at a time, without --enable-v2, and run each with a low --snapshot-count.");
        } else if (skipsV2Entries && log.v2Entries() > 0) {
            findings.add(
                    Severity.WARNING,
                    Check.V2_ENTRIES,
                    member.name(),
                    "the first patches of etcd " + target.shortText() + " would crash at "
                            + formatEntryCount(log.v2Entries()) + " of the v2 API in its WAL",
                    "# Start etcd " + target + " or later, or Cetera.");
        }
    }

    private static void checkNewerContent(StoppedMember member, Version target, Findings findings) {
        var remedy = "ceteractl cluster downgrade " + target.shortText() + "  # with Cetera on all members";
        var cluster = member.clusterVersion();
        var storage = member.backend().storageVersion();
        var newerVersion = cluster != null && VersionPolicy.isTooNew(cluster, target)
                ? "cluster version " + cluster.shortText()
                : storage != null && VersionPolicy.isTooNew(storage, target)
                        ? "storage version " + storage.shortText()
                        : "";
        if (!newerVersion.isEmpty()) {
            findings.add(
                    Severity.UNSAFE,
                    Check.NEWER_VERSION,
                    member.name(),
                    "etcd " + target.shortText() + " refuses a directory of " + newerVersion,
                    remedy);
        }
        if (member.log().newerEntries() > 0) {
            findings.add(
                    Severity.UNSAFE,
                    Check.NEWER_ENTRIES,
                    member.name(),
                    "etcd " + target.shortText() + " would crash at "
                            + formatEntryCount(member.log().newerEntries()) + " of later releases in its WAL",
                    newerVersion.isEmpty()
                            ? "# Run the member with a low --snapshot-count until it has taken a snapshot."
                            : remedy);
        }
    }

    private static String formatEntryCount(int count) {
        return count + (count == 1 ? " entry" : " entries");
    }

    /// Checks the users, roles and leases, which are the same on all members.
    static void checkRecords(BackendContents backend, Findings findings) {
        if (!backend.usersWithoutOptions().isEmpty() && !findings.targetLacks(Feature.HASHED_PASSWORDS)) {
            findings.add(
                    Severity.INFO,
                    Check.USERS_WITHOUT_OPTIONS,
                    Findings.CLUSTER,
                    "etcd 3.5.0 to 3.5.7 crash at a password change of users created before 3.4: "
                            + formatNames(backend.usersWithoutOptions()),
                    "# Skip those releases.");
        }
        var roles = backend.rolesWithEmptyPermissions();
        if (!roles.isEmpty()) {
            findings.add(
                    Severity.WARNING,
                    Check.EMPTY_PERMISSIONS,
                    Findings.CLUSTER,
                    "roles have permissions for an empty key range, which etcd refuses to grant since 3.4.25 and 3.5.8: "
                            + formatNames(roles),
                    "ceteractl role get " + Remedies.quote(roles.getFirst()) + "  # then `role revoke-permission`");
        }
        if (backend.checkpointedLeases() > 0) {
            findings.add(
                    findings.target() == null ? Severity.INFO : Severity.WARNING,
                    Check.LEASE_CHECKPOINTS,
                    Findings.CLUSTER,
                    "leases with a stored remaining TTL: " + backend.checkpointedLeases()
                            + "; Go etcd without lease checkpoints shortens them at each election, even after a renewal",
                    "# Keep lease checkpoints enabled on all members.");
        }
    }

    private static String formatNames(List<String> names) {
        return names.stream().limit(MAX_NAMES).collect(Collectors.joining(", "))
                + (names.size() > MAX_NAMES ? " and " + (names.size() - MAX_NAMES) + " more" : "");
    }
}
