package dev.cetera.ctl.command.storage;

import static dev.cetera.ctl.command.storage.BackupInspection.count;

import dev.cetera.ctl.backup.BackupException;
import dev.cetera.ctl.backup.Catalog;
import dev.cetera.ctl.backup.DamagedLogException;
import dev.cetera.ctl.backup.Replay;
import dev.cetera.ctl.backup.RestorePoint;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.InterruptibleWait;
import dev.cetera.ctl.session.Session;
import dev.cetera.disk.Disk;
import dev.cetera.golang.GoStrconv;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The `backup restore` command. Confined to the thread that runs it.
///
/// Each member of a cluster is restored by a separate run, so a fingerprint of the restored contents is added to the
/// cluster token. Members with different contents then get different cluster IDs and reject each other instead of
/// diverging.
final class BackupRestore {
    /// Keeps the raised revision within the 62 bits that a backend allows.
    private static final long MAX_BUMP = 1L << 56;

    private final Session session;
    private final long bump;
    private final Duration unknownTtl;
    private final List<String> report = new ArrayList<>();

    private BackupRestore(Session session) {
        this.session = session;
        this.bump = session.flags().number("bump-revision");
        this.unknownTtl = session.flags().duration("unknown-lease-ttl");
    }

    static void run(Session session) throws CommandException, IOException, InterruptedException {
        new BackupRestore(session).restore();
    }

    private void restore() throws CommandException, IOException, InterruptedException {
        checkFlags();
        var time = time();
        var catalog = BackupInspection.catalog(session);
        var destination = RestoreDestination.of(session);
        var _ = InterruptibleWait.interruptibly(() -> {
            try {
                var point = point(catalog, time);
                destination.restore(snap -> replay(point, catalog.highestRevision(), snap));
                return point;
            } catch (DamagedLogException e) {
                throw new CommandException(
                        ExitCode.INVALID_INPUT,
                        e.getMessage() + ", which --to-revision " + e.lastGoodRevision() + " restores");
            } catch (BackupException e) {
                throw new CommandException(ExitCode.INVALID_INPUT, e.getMessage());
            } catch (IOException e) {
                if (Thread.currentThread().isInterrupted()) {
                    throw new CommandException(ExitCode.INTERRUPTED, "interrupted");
                }
                throw e;
            }
        });
        report.forEach(session::say);
    }

    private void checkFlags() throws CommandException {
        var flags = session.flags();
        session.needs(
                flags.isGiven("to-revision") != flags.isGiven("to-time"),
                "backup restore requires either --to-revision or --to-time");
        session.needs(flags.isGiven("to-time") || flags.number("to-revision") > 0, "--to-revision must be positive");
        session.needs(bump >= 0 && bump <= MAX_BUMP, "--bump-revision must be between 0 and " + MAX_BUMP);
        session.needs(
                !flags.isGiven("mark-compacted") || (bump > 0) == flags.is("mark-compacted"),
                "a raised revision is always marked as compacted; --bump-revision=0 turns off both");
        session.needs(unknownTtl.toSeconds() > 0, "--unknown-lease-ttl must be at least 1s");
    }

    private @Nullable Instant time() throws CommandException {
        var text = session.flags().text("to-time");
        try {
            return session.flags().isGiven("to-time")
                    ? OffsetDateTime.parse(text.replace(' ', 'T')).toInstant()
                    : null;
        } catch (DateTimeParseException e) {
            throw CommandException.badArguments("--to-time " + GoStrconv.quote(text)
                    + ": expected an RFC 3339 time with a zone, such as 2026-01-31T09:30:00Z");
        }
    }

    private RestorePoint point(Catalog catalog, @Nullable Instant time) throws IOException {
        long number = session.flags().number("chain");
        var chains = catalog.restorable().stream()
                .filter(chain -> number == 0 || chain.number() == number)
                .toList();
        if (chains.isEmpty()) {
            throw new BackupException(catalog.directory() + " has no restorable chain " + number);
        }
        return time == null
                ? RestorePoint.atRevision(chains, session.flags().number("to-revision"))
                : RestorePoint.atTime(Disk.real(), chains, time);
    }

    private RestoreDestination.Backend replay(RestorePoint point, long highest, Path snap) throws IOException {
        // A multiple of the bump, so that members agree on it while a running recorder raises the highest revision.
        long revision = bump == 0 ? point.revision() : (highest / bump + 2) * bump;
        var result = Replay.to(
                Disk.real(),
                point,
                snap.resolve("db"),
                new Replay.Options(bump == 0, unknownTtl.toSeconds()),
                problem -> session.complain("Warning: " + problem));
        report.add("Restored " + count(result.keys(), "key", "s") + " as of revision " + point.revision() + " of chain "
                + point.chain().number() + ".");
        if (point.completeAt() != null) {
            report.add("Changes made after " + point.completeAt() + " may be missing.");
        }
        report.add(
                "Users and roles are those of the snapshot of " + result.base().time() + ".");
        if (result.alarmsCleared() > 0) {
            report.add("Cleared " + count(result.alarmsCleared(), "alarm", "s") + " of that snapshot.");
        }
        if (result.unknownTtls() > 0) {
            report.add("Gave " + count(result.unknownTtls(), "lease", "s") + " without a recorded TTL one of "
                    + unknownTtl.toSeconds() + " s.");
        }
        if (bump > 0) {
            report.add("The member starts at revision " + revision + ", with its history compacted.");
        } else if (highest > revision) {
            session.complain("Warning: clients may have seen revisions up to " + highest + "; restart all that watch");
        }
        return new RestoreDestination.Backend(revision - point.revision(), "/" + result.fingerprint() + "/" + revision);
    }
}
