package dev.cetera.ctl.command.storage;

import static dev.cetera.ctl.command.storage.BackupVerify.pluralize;

import dev.cetera.ctl.backup.BackupException;
import dev.cetera.ctl.backup.DamagedLogException;
import dev.cetera.ctl.backup.Histories;
import dev.cetera.ctl.backup.Replay;
import dev.cetera.ctl.backup.RestorePoint;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.InterruptibleWait;
import dev.cetera.ctl.session.Session;
import dev.cetera.schema.Revision;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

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
        var restoreTarget = RestoreTarget.of(session);
        checkFlags();
        var source = BackupSource.open(session);

        var destination = RestoreDestination.of(session);
        var _ = InterruptibleWait.interruptibly(() -> {
            try {
                var point = restoreTarget.resolve(source.disk(), source.catalog());
                if (restoreTarget.isNewest()) {
                    new Histories(source.catalog()).warnings().forEach(text -> session.warn("Warning: " + text));
                }
                destination.restore(snapDirectory -> replay(source, point, snapDirectory));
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
        report.forEach(session::println);
    }

    private void checkFlags() throws CommandException {
        var flags = session.flags();
        session.require(bump >= 0 && bump <= MAX_BUMP, "--bump-revision must be between 0 and " + MAX_BUMP);
        session.require(
                !flags.isSet("mark-compacted") || (bump > 0) == flags.isTrue("mark-compacted"),
                RestoreFlags.ALWAYS_COMPACTED);
        session.require(unknownTtl.toSeconds() > 0, "--unknown-lease-ttl must be at least 1s");
    }

    private RestoreDestination.Backend replay(BackupSource source, RestorePoint point, Path snapDirectory)
            throws IOException {
        long highestRevision = source.catalog().highestRevision();
        long revision = bump == 0 ? point.revision() : raise(point.revision(), highestRevision);
        var result = Replay.writeBackend(
                source.disk(),
                point,
                snapDirectory.resolve("db"),
                new Replay.Options(bump == 0, unknownTtl.toSeconds()),
                problem -> session.warn("Warning: " + problem));
        report.add("Restored " + pluralize(result.keys(), "key", "s") + " as of revision " + point.revision()
                + " of chain " + point.chain().number() + ".");
        if (point.completeAt() != null) {
            report.add("Changes made after " + point.completeAt() + " may be missing.");
        }
        report.add(
                "Users and roles are those of the snapshot of " + result.base().time() + ".");
        source.catalog()
                .missingAuthChanges(result.base(), point.revision())
                .forEach(text -> session.warn("Warning: " + text));
        if (result.alarmsCleared() > 0) {
            report.add("Cleared " + pluralize(result.alarmsCleared(), "alarm", "s") + " of that snapshot.");
        }
        if (result.unknownTtls() > 0) {
            report.add("Gave " + pluralize(result.unknownTtls(), "lease", "s") + " without a recorded TTL one of "
                    + unknownTtl.toSeconds() + " s.");
        }
        if (bump > 0) {
            report.add("The member starts at revision " + revision + ", with its history compacted.");
        } else if (highestRevision > revision) {
            session.warn(
                    "Warning: clients may have seen revisions up to " + highestRevision + "; restart all that watch");
        }
        return new RestoreDestination.Backend(
                bump == 0 ? 0 : revision, "/" + result.fingerprint() + "/" + revision, "", false);
    }

    private long raise(long revision, long highestRevision) {
        // A multiple of the bump, so that members agree on it while a running recorder raises the highest revision.
        long aboveHighest = (highestRevision / bump + 2) * bump;
        // The recorder may have missed a recovery.
        return session.flags().hasValue("bump-revision")
                ? aboveHighest
                : Math.max(aboveHighest, revision + Revision.RESTORE_BUMP);
    }
}
