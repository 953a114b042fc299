package dev.cetera.ctl.command.cluster;

import dev.cetera.ctl.doctor.DataDirectory;
import dev.cetera.ctl.doctor.StoppedSurvivor;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.recovery.RecoveryFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;

/// The `cluster recover` command. It only leaves a request in the data directory: the member makes the final decision,
/// and changes its own files. Confined to the command's thread.
final class RecoverCommand {
    /// Far below an overflow of the revision, also after many recoveries.
    private static final long MAX_BUMP = 1_000_000_000_000_000L;

    private static final Duration MIN_TIMEOUT = Duration.ofSeconds(45);
    private static final long POLL_MILLIS = 100;
    private static final String AWAITS_RESTART =
            "the member has accepted the plan, and completes it when it has restarted; see its log";

    private final Session session;
    private final RecoveryFiles files;
    private final RecoveryFiles.Request request;

    private RecoverCommand(Session session, RecoveryFiles files, RecoveryFiles.Request request) {
        this.session = session;
        this.files = files;
        this.request = request;
    }

    static void run(Session session) throws CommandException, IOException, InterruptedException {
        var flags = session.flags();
        session.require(session.args().isEmpty(), "cluster recover takes no arguments");
        session.require(!flags.text("data-dir").isEmpty(), "cluster recover requires --data-dir");
        long bump = flags.number("bump-revision");
        session.require(bump >= 0 && bump <= MAX_BUMP, "--bump-revision must be between 0 and " + MAX_BUMP);
        session.require(
                !flags.hasValue("mark-compacted") || (bump > 0) == flags.isTrue("mark-compacted"),
                "a raised revision is always marked as compacted; --bump-revision=0 turns off both");
        var path = Path.of(flags.text("data-dir"));
        var files = new RecoveryFiles(path.resolve("member"));
        if (files.isInProgress()) {
            throw new CommandException(
                    ExitCode.ERROR, "a recovery is in progress; it ends when the member has started");
        }
        var command = new RecoverCommand(
                session,
                files,
                new RecoveryFiles.Request(
                        Instant.now(),
                        flags.isTrue("yes"),
                        bump,
                        !flags.isSet("bump-revision") && !flags.hasValue("mark-compacted")));
        var directory = DataDirectory.of(path);

        var walDir = flags.isSet("wal-dir") || Files.exists(directory.wal())
                ? flags.text("wal-dir")
                : files.readSettings().walDir();
        directory = walDir.isEmpty() ? directory : new DataDirectory(path, Path.of(walDir));
        if (directory.isInUse()) {
            command.recoverRunning();
        } else {
            command.recoverStopped(directory);
        }
        if (!flags.isTrue("yes")) {
            session.println("\nNothing was changed. To carry out this plan, add --yes.");
        }
    }

    private void recoverStopped(DataDirectory directory) throws CommandException, IOException, InterruptedException {
        var settings = files.readSettings();
        var plan = StoppedSurvivor.plan(directory, settings, request.revisionBump())
                .forRequest(request);
        print(plan.describe(StoppedSurvivor.hasMoved(plan, settings)), plan.refusal());
        if (request.execute()) {
            files.writeRequest(request);
            session.println("\nStart this member with Cetera and its usual flags within "
                    + RecoveryFiles.REQUEST_VALIDITY.toMinutes()
                    + " minutes. It checks the plan again, and recovers.\nTo cancel, delete "
                    + files.memberDir().resolve(RecoveryFiles.REQUEST));
        }
    }

    private void recoverRunning() throws CommandException, IOException, InterruptedException {
        var pending = files.memberDir().resolve(RecoveryFiles.REQUEST);
        if (!request.execute() && Files.exists(pending)) {
            throw new CommandException(
                    ExitCode.ERROR, "the member has yet to serve " + pending + "; try again shortly");
        }
        files.writeRequest(request);
        long deadline = deadline();
        RecoveryFiles.Response response;
        while ((response = files.takeResponse(request)) == null) {
            if (!pause(deadline)) {
                files.deleteRequest();
                throw new CommandException(
                        ExitCode.ERROR,
                        files.isInProgress()
                                ? AWAITS_RESTART
                                : "the member has not responded; it may be etcd, or still starting. Stop it, and repeat this command");
            }
        }
        print(response.plan(), response.refusal());
        if (request.execute()) {
            for (deadline = deadline(); files.isInProgress(); ) {
                if (!pause(deadline)) {
                    throw new CommandException(ExitCode.ERROR, AWAITS_RESTART);
                }
            }
            var failure = files.readFailure();
            if (!failure.isEmpty()) {
                throw new CommandException(ExitCode.ERROR, "the plan was not carried out: " + failure);
            }
            session.println("\nThe member has restarted. Check the result with 'ceteractl cluster status'.");
        }
    }

    private void print(String plan, String refusal) throws CommandException {
        session.println(plan);
        if (!refusal.isEmpty()) {
            throw new CommandException(ExitCode.ERROR, refusal);
        }
    }

    private long deadline() {
        return System.nanoTime()
                + Math.max(MIN_TIMEOUT.toNanos(), session.timeout().toNanos());
    }

    /// Sleeps briefly, and returns whether the deadline is still ahead.
    private static boolean pause(long deadline) throws InterruptedException {
        Thread.sleep(POLL_MILLIS);
        return System.nanoTime() - deadline < 0;
    }
}
