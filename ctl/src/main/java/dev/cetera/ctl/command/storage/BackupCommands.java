package dev.cetera.ctl.command.storage;

import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.session.Session;
import dev.cetera.schema.Revision;
import java.util.List;

/// The names and flags of the `backup` commands. Their actions are in other classes, which load only when they run.
public final class BackupCommands {
    static final Flag ENCRYPT_TO = Flag.list("encrypt-to", "", "encrypt to this age public key; may be repeated");
    static final Flag IDENTITY =
            Flag.list("identity", "", "decrypt with the age private keys in this file; - for standard input");

    private static final Flag FROM = Flag.text("from", "", "the backup: a directory, or s3://BUCKET/PREFIX");
    private static final Flag YES = Flag.bool("yes", false, "do not ask for confirmation");

    public static final Command<Session> BACKUP = Command.group(
            "backup <subcommand>",
            "Backs up continuously, and restores to a revision or time",
            List.of(),
            List.of(
                    Command.of(
                            "run --to <backup> [options]",
                            "Records snapshots and every change until it is stopped",
                            session -> BackupRun.run(session),
                            Flag.text("to", "", "a directory, which is created if absent, or s3://BUCKET/PREFIX"),
                            ENCRYPT_TO,
                            Flag.duration("snapshot-interval", "1h", "time between snapshots"),
                            Flag.duration("retention", "24h", "how far back a restore must reach; 0 keeps everything"),
                            Flag.duration(
                                    "hash-interval", "15m", "time between the hashes recorded for verify; 0 for none"),
                            Flag.text("listen-metrics", "", "serve /metrics over HTTP at this host:port"),
                            Flag.text("spool-dir", "", "where S3 and encrypted backups wait; below TMPDIR if omitted"),
                            Flag.number("spool-limit", 1 << 30, "bytes in the spool at which recording pauses")),
                    Command.<Session>of(
                                    "list --from <backup>",
                                    "Lists the restorable ranges, and the chains that are kept",
                                    session -> BackupList.run(session),
                                    FROM,
                                    IDENTITY)
                            .withDescription("""
                                    The simple output format has a line of comma-separated fields for each range:
                                    chain, cluster ID, first revision, last revision, first time, last time, snapshots, gap before.
                                    """),
                    Command.of(
                            "verify --from <backup> [options]",
                            "Checks all files, and compares a replay with the cluster's hashes",
                            session -> BackupVerify.run(session),
                            FROM,
                            IDENTITY,
                            Flag.duration("max-age", "0s", "fail if the newest restorable moment is older than this"),
                            Flag.bool(
                                    "to-latest",
                                    false,
                                    "check only what restore --to-latest needs, by a trial restore"),
                            Flag.number("chain", 0, "check only this chain")),
                    Command.of(
                            "restore --from <backup> (--to-revision <revision> | --to-time <time> | --to-latest) [options]",
                            "Creates a member's data directory with the keys of a past moment",
                            session -> BackupRestore.run(session),
                            RestoreFlags.withCommandFlags(
                                    FROM,
                                    IDENTITY,
                                    Flag.number("to-revision", 0, "the last revision to restore"),
                                    Flag.text(
                                            "to-time",
                                            "",
                                            "restore what was received by this RFC 3339 time, such as 2026-01-31T09:30:00Z"),
                                    Flag.bool("to-latest", false, "restore the last revision of the newest chain"),
                                    Flag.number("chain", 0, "the chain to restore from, if there is a choice"),
                                    Flag.number(
                                            "bump-revision",
                                            Revision.DEFAULT_BUMP,
                                            "least distance above the highest known revision; if omitted, the restore also adds at least 2000000000; 0 keeps revision and history"),
                                    Flag.bool(
                                            "mark-compacted",
                                            true,
                                            "mark the raised revision as compacted; follows --bump-revision"),
                                    Flag.duration(
                                            "unknown-lease-ttl", "10m", "TTL for leases whose own was not recorded"))),
                    Command.<Session>of(
                                    "log --from <backup> [--prefix <prefix>] [options]",
                                    "Lists the recorded changes with their revisions and times",
                                    session -> BackupLog.run(session),
                                    FROM,
                                    IDENTITY,
                                    Flag.text("prefix", "", "list only keys that start with this"),
                                    Flag.number("rev", 0, "the first revision to list"),
                                    Flag.text("since", "", "list only what was received from this RFC 3339 time on"),
                                    Flag.number("chain", 0, "list only this chain"))
                            .withDescription("""
                                    The simple output format has a line of comma-separated fields for each change:
                                    chain, revision, time, PUT or DELETE, quoted key.
                                    """),
                    Command.of(
                            "revert --prefix <prefix> [--from <source>] [--to-revision <revision> | --to-time <time>] [options]",
                            "Returns a prefix of the live cluster to a past moment",
                            session -> BackupRevert.run(session),
                            Flag.text(
                                    "from",
                                    "",
                                    "a continuous backup, snapshot or copied backend; the cluster's own history if omitted"),
                            IDENTITY,
                            Flag.text("prefix", "", "revert the keys that start with this"),
                            Flag.number("to-revision", 0, "the revision to return to; a snapshot's newest if omitted"),
                            Flag.text("to-time", "", "return to what was received by this RFC 3339 time"),
                            Flag.number("chain", 0, "the chain to read, if several have the revision"),
                            Flag.bool(
                                    "allow-skipped", false, "succeed although keys whose lease has ended are skipped"),
                            Flag.bool(
                                    "allow-other-cluster",
                                    false,
                                    "accept a snapshot that seems to be another cluster's"),
                            Flag.bool("dry-run", false, "only show what would be created, changed and deleted"),
                            YES),
                    Command.of(
                            "release --from <backup> --chain <chain> [options]",
                            "Lets a chain expire that is kept because another history follows it",
                            session -> BackupRelease.run(session),
                            FROM,
                            IDENTITY,
                            Flag.number("chain", 0, "the kept chain"),
                            Flag.bool("dry-run", false, "only show the plan"),
                            YES)));

    private BackupCommands() {}
}
