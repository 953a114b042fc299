package dev.cetera.ctl.command.storage;

import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.ReadTx;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.snapshot.KeyHistory;
import dev.cetera.ctl.snapshot.SnapshotAlarms;
import dev.cetera.ctl.snapshot.SnapshotFile;
import dev.cetera.disk.Disk;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.Revision;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/// What `snapshot restore` does to the revision and the cluster ID. Immutable.
///
/// By default it raises the revision, and derives the cluster ID also from the result. The two belong together: with
/// etcd's ID, a host that etcdutl has restored would join, and give other revisions to the same writes. For the same
/// reason an explicit `--bump-revision`, which keeps etcd's ID, gives exactly etcdutl's revision.
///
/// @param explicit whether the user chose the amount
record RevisionBump(long amount, boolean explicit) {
    /// @param report the lines to print once the restore has succeeded
    record Plan(RestoreDestination.Backend backend, List<String> report) {}

    static RevisionBump of(Session session) throws CommandException {
        var flags = session.flags();
        var bump = new RevisionBump(flags.number("bump-revision"), flags.hasValue("bump-revision"));
        boolean markCompacted = flags.isTrue("mark-compacted");
        if (bump.explicit) {
            session.require(bump.amount >= 0, "--bump-revision must not be negative");
            session.require((bump.amount > 0) == markCompacted, "--mark-compacted required if --revision-bump > 0");
        } else {
            session.require(markCompacted || !flags.hasValue("mark-compacted"), RestoreFlags.ALWAYS_COMPACTED);
        }
        return bump;
    }

    /// Reads the backend `db` in the directory, which also takes the temporary files.
    Plan plan(Path snapDirectory) throws CommandException, IOException {
        try (var tx = Bolt.view(Disk.real(), snapDirectory.resolve("db"))) {
            return explicit ? asEtcdutl(tx) : withNewClusterId(tx, snapDirectory);
        }
    }

    private Plan withNewClusterId(ReadTx tx, Path scratch) throws CommandException, IOException {
        long revision = KeyHistory.revision(tx);
        long raised = raise(revision);
        var alarms = SnapshotAlarms.read(tx);
        var kept = alarms.stream()
                .filter(alarm -> alarm.getAlarm() != AlarmType.NOSPACE)
                .toList();
        boolean clearsNoSpace = kept.size() < alarms.size();
        var contents = raised + "/" + KeyHistory.liveDigest(tx, scratch) + authState(tx) + "/"
                + keyDigest(tx, Bucket.LEASE) + (kept.isEmpty() ? "" : "/alarm");
        var report = new ArrayList<>(
                List.of(
                        describe(revision, raised),
                        "The cluster ID derives from this revision, the keys, the leases and the auth state, so members that differ in them are refused.",
                        "If the cluster was restored, or recovered twice, after this snapshot was taken, restore again with a larger --bump-revision.",
                        "To keep the history, or if etcd's own tool restores another host, use --bump-revision=0 on every host."));
        if (clearsNoSpace) {
            report.add("Cleared the NOSPACE alarm of the snapshot.");
        }
        kept.forEach(alarm -> report.add(describeKept(alarm)));
        return new Plan(new RestoreDestination.Backend(raised, "", contents, clearsNoSpace), report);
    }

    /// Returns a digest of a bucket's keys without their values, such as the IDs of leases without their times.
    private static String keyDigest(ReadTx tx, Bucket name) throws IOException {
        var digest = SnapshotFile.sha256();
        var bucket = tx.bucket(name.bytes());
        if (bucket != null) {
            var cursor = bucket.cursor();
            for (boolean found = cursor.first(); found; found = cursor.next()) {
                digest.update(cursor.key());
            }
        }
        return HexFormat.of().formatHex(digest.digest());
    }

    /// Returns the auth status and revision, which change without a new revision of the keys.
    private static String authState(ReadTx tx) throws IOException {
        var state = new StringBuilder();
        var bucket = tx.bucket(Bucket.AUTH.bytes());
        if (bucket != null) {
            var cursor = bucket.cursor();
            for (boolean found = cursor.first(); found; found = cursor.next()) {
                state.append('/').append(HexFormat.of().formatHex(cursor.value()));
            }
        }
        return state.toString();
    }

    private Plan asEtcdutl(ReadTx tx) throws CommandException, IOException {
        long revision = KeyHistory.revision(tx);
        // etcdutl counts from the newest row, which is older than the revision if a compaction has removed later ones.
        long newestRow = KeyHistory.newestRow(tx);
        long raised = amount == 0 ? 0 : raise(newestRow);
        long compacted = KeyHistory.compactRevision(tx);
        if (amount > 0 && raised <= compacted) {
            throw CommandException.badArguments("--bump-revision counts from the newest stored change, at revision "
                    + newestRow + ", and must exceed " + (compacted - newestRow) + " to raise revision " + revision);
        }
        var report = new ArrayList<>(List.of(
                amount == 0
                        ? "Kept revision " + revision + " and the history, so later revisions are used again."
                        : describe(revision, raised),
                "The cluster ID derives from the flags alone, as with etcdutl. Start no member with its old data."));
        // A host that etcdutl has restored keeps its alarms, and would refuse the writes that this one applies.
        SnapshotAlarms.read(tx).forEach(alarm -> report.add(describeKept(alarm)));
        return new Plan(new RestoreDestination.Backend(raised, "", "", false), report);
    }

    private long raise(long revision) throws CommandException {
        if (amount > Revision.MAX_MAIN / 2 - revision) {
            throw CommandException.badArguments("--bump-revision " + amount + " overflows revision " + revision
                    + "; the sum must not exceed " + Revision.MAX_MAIN / 2);
        }
        return revision + amount;
    }

    private static String describe(long revision, long raised) {
        return "Raised the revision from " + revision + " to " + raised
                + " and marked it as compacted, so that watchers list again.";
    }

    private static String describeKept(AlarmMember alarm) {
        return "Warning: the snapshot has the " + alarm.getAlarm() + " alarm of member "
                + Long.toHexString(alarm.getMemberID()) + ", so the cluster refuses writes until 'alarm disarm'."
                + (alarm.getAlarm() == AlarmType.CORRUPT
                        ? " If the snapshot is of that member, restore one of another member instead."
                        : "");
    }
}
