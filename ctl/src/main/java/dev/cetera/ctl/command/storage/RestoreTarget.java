package dev.cetera.ctl.command.storage;

import dev.cetera.ctl.backup.BackupException;
import dev.cetera.ctl.backup.Catalog;
import dev.cetera.ctl.backup.Chain;
import dev.cetera.ctl.backup.Histories;
import dev.cetera.ctl.backup.RestorePoint;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.Session;
import dev.cetera.disk.Disk;
import dev.cetera.golang.GoStrconv;
import java.io.IOException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The past moment that the flags of `backup restore`, `verify` and `revert` select. Immutable.
///
/// @param revision used if `time` is null; 0 for the latest
/// @param chain 0 for any
record RestoreTarget(long revision, @Nullable Instant time, long chain) {
    static RestoreTarget of(Session session) throws CommandException {
        var flags = session.flags();
        if (flags.accepts("to-latest") && flags.isTrue("to-latest")) {
            session.require(
                    !flags.isSet("to-revision") && !flags.isSet("to-time"),
                    "--to-latest excludes --to-revision and --to-time");
            return latest(flags.number("chain"));
        }
        session.require(
                flags.isSet("to-revision") != flags.isSet("to-time"),
                "backup " + session.line().command().name() + " requires either --to-revision or --to-time"
                        + (flags.accepts("to-latest") ? ", or --to-latest" : ""));
        session.require(flags.isSet("to-time") || flags.number("to-revision") > 0, "--to-revision must be positive");
        return new RestoreTarget(flags.number("to-revision"), parseTime(session, "to-time"), flags.number("chain"));
    }

    /// Returns the moment that the flags of a [PastSource] select, and without them the latest.
    ///
    /// @param revision the command's `--rev`, or 0
    static RestoreTarget orLatest(Session session, long revision) throws CommandException {
        var flags = session.flags();
        long toRevision = flags.number("to-revision");
        var time = parseTime(session, "to-time");
        session.require(revision >= 0 && toRevision >= 0, "the revision must not be negative");
        session.require(toRevision == 0 || time == null, "--to-revision excludes --to-time");
        session.require(
                revision == 0 || (toRevision == 0 && time == null), "--rev excludes --to-revision and --to-time");
        return new RestoreTarget(Math.max(revision, toRevision), time, flags.number("chain"));
    }

    /// Returns the end of a chain, or for 0 that of the newest.
    static RestoreTarget latest(long chain) {
        return new RestoreTarget(0, null, chain);
    }

    /// Whether the choice of the chain is left to the backup.
    boolean isNewest() {
        return time == null && revision == 0 && chain == 0;
    }

    /// Returns the time in a flag, or null if the flag is not given.
    static @Nullable Instant parseTime(Session session, String flag) throws CommandException {
        var text = session.flags().text(flag);
        try {
            return session.flags().isSet(flag)
                    ? OffsetDateTime.parse(text.replace(' ', 'T')).toInstant()
                    : null;
        } catch (DateTimeParseException e) {
            throw CommandException.badArguments("--" + flag + " " + GoStrconv.quote(text)
                    + ": expected an RFC 3339 time with a zone, such as 2026-01-31T09:30:00Z");
        }
    }

    /// Returns the restorable chains that `--chain` allows.
    List<Chain> candidates(Catalog catalog) throws BackupException {
        var chains = catalog.restorable().stream()
                .filter(candidate -> chain == 0 || candidate.number() == chain)
                .toList();
        if (chains.isEmpty()) {
            throw new BackupException(catalog.location() + " has no restorable chain " + chain);
        }
        return chains;
    }

    RestorePoint resolve(Disk disk, Catalog catalog) throws IOException {
        var chains = candidates(catalog);
        if (isNewest()) {
            var doubt = new Histories(catalog).doubtAboutLatest();
            if (doubt.isPresent()) {
                throw new BackupException(doubt.get());
            }
            var newest = catalog.chains().getLast();
            if (newest.snapshots().isEmpty()) {
                throw new BackupException(
                        newest.noSnapshotMessage() + "; to restore the older state before the gap, add --chain "
                                + chains.getLast().number());
            }
        }
        if (time != null) {
            return RestorePoint.atTime(disk, chains, time);
        }
        return revision == 0 ? RestorePoint.atEnd(chains.getLast()) : RestorePoint.atRevision(chains, revision);
    }
}
