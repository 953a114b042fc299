package dev.cetera.ctl.command.service;

import dev.cetera.ctl.doctor.DataDirectory;
import dev.cetera.ctl.doctor.Doctor;
import dev.cetera.ctl.doctor.Finding;
import dev.cetera.ctl.doctor.FindingsPrinter;
import dev.cetera.ctl.health.ClusterHealth;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.systemd.DropInDirectory;
import dev.cetera.ctl.systemd.MemberProcess;
import dev.cetera.ctl.systemd.Unit;
import dev.cetera.disk.IoErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The steps that change the program of a unit, in either direction. Confined to the command's thread.
final class Switch {
    /// How long a member that did not serve before the move is given to serve after it.
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    /// etcd on a wrong directory must be found before it elects itself.
    private static final Duration ETCD_POLL_INTERVAL = Duration.ofMillis(20);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
    private static final Duration JOURNAL_INTERVAL = Duration.ofSeconds(5);

    /// The two programs of a unit.
    enum Program {
        ETCD("etcd"),
        CETERA("Cetera");

        final String text;

        Program(String text) {
            this.text = text;
        }
    }

    /// How a start has ended.
    enum Outcome {
        /// With the recorded member ID, and at least the recorded revision.
        SERVES,
        /// It runs on the recorded directories, and neither served before the move nor does now.
        RUNS,
        EXITED,
        OTHER_PROGRAM
    }

    private final Move move;
    private final MoveRecord record;
    private final Unit unit;
    private final Progress progress;

    /// When this command last started the unit; null if it has not.
    private @Nullable Instant started;

    /// Follows that start.
    private @Nullable StartMonitor startMonitor;

    private long lastJournalCheck;
    private String lastProblem = "";

    Switch(Move move, MoveRecord record) {
        this.move = move;
        this.record = record;
        this.unit = move.unit();
        this.progress = move.progress();
    }

    /// Stores the record, which precedes every other change.
    void begin() throws IOException {
        record.write(DropInDirectory.of(unit));
    }

    /// Restarts the unit, and ends the process that runs now within the lease.
    void restart(@Nullable MemberProcess process, MoveLease lease) throws CommandException, InterruptedException {
        started = Instant.now();
        lastJournalCheck = System.nanoTime();
        startMonitor = new Stopper(unit, progress).restart(process, lease);
    }

    void stop(@Nullable MemberProcess process, MoveLease lease) throws CommandException, InterruptedException {
        new Stopper(unit, progress).stop(process, lease);
    }

    /// Changes the drop-in for a program, starts the unit, and awaits the result. No member of the unit serves now.
    Outcome start(Program program) throws CommandException, IOException, InterruptedException {
        progress.line("Starting " + program.text + ".");
        if (program == Program.CETERA) {
            move.dropIn().install(record.programPath());
        } else {
            move.dropIn().disable();
        }
        restart(MemberProcess.find(unit.state()).orElse(null), MoveLease.notGranted());
        return await(program);
    }

    /// Runs the doctor on the directories of the stopped member.
    ///
    /// @return why etcd must not start on them; empty if it may
    List<String> examine(EtcdProgram etcd) {
        progress.line("Checking " + record.dataDir() + " for etcd " + etcd.release() + ".");
        try {
            var files = MemberFiles.of(record.directory());
            var findings = Doctor.examine(
                    List.of(files.directory()),
                    etcd.release(),
                    move.session().terminal().temporaryDirectory());
            var objections = Objections.ofDirectory(files.directory(), findings, etcd.release());
            FindingsPrinter.lines(objections).forEach(progress::line);
            return objections.stream().map(Finding::message).toList();
        } catch (CommandException e) {
            return List.of(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            return List.of(IoErrors.describe(e));
        }
    }

    /// Follows the start that is in progress. It never interrupts a slow one.
    ///
    /// @throws CommandException if the member has other data than the recorded
    Outcome await(Program program) throws CommandException, IOException, InterruptedException {
        var monitor = startMonitor != null ? startMonitor : new StartMonitor(unit);
        long opened = System.nanoTime();
        while (true) {
            boolean isRunning = monitor.poll();
            var process = monitor.process().orElse(null);
            if (process != null) {
                requireRecordedDirectories(process);
            }
            if (!isRunning) {
                return Outcome.EXITED;
            }
            if (process != null && process.isCetera() != (program == Program.CETERA)) {
                return Outcome.OTHER_PROGRAM;
            }
            if (process == null && keepsExiting()) {
                return Outcome.EXITED;
            }
            if (process == null || process.walDirectory() == null) {
                progress.waiting(process == null ? unit + " is starting" : program.text + " is reading its files");
                Thread.sleep(program == Program.ETCD ? ETCD_POLL_INTERVAL : POLL_INTERVAL);
                opened = System.nanoTime();
                continue;
            }
            var health = check();
            if (health != null && serves(health, process)) {
                if (!monitor.state().isStarting()) {
                    return Outcome.SERVES;
                }
                // An ExecStartPost= may still fail.
                progress.waiting(program.text + " serves, and " + unit + " is still starting");
                Thread.sleep(POLL_INTERVAL);
                continue;
            }
            boolean mayServe = record.servingMembers().contains(record.memberId())
                    || (monitor.state().isStarting()
                            && health != null
                            && health.servingVoter().isPresent());
            if (!mayServe && System.nanoTime() - opened > PATIENCE.toNanos()) {
                return monitor.poll() ? Outcome.RUNS : Outcome.EXITED;
            }
            progress.waiting(program.text + " does not serve yet: " + lastProblem);
            Thread.sleep(POLL_INTERVAL);
        }
    }

    private boolean keepsExiting() throws InterruptedException {
        var since = started;
        if (since == null || System.nanoTime() - lastJournalCheck < JOURNAL_INTERVAL.toNanos()) {
            return false;
        }
        lastJournalCheck = System.nanoTime();
        return Journal.since(since, unit).showsRepeatedExits();
    }

    /// Returns null if the login is rejected, which must not end a move that has begun.
    private @Nullable ClusterHealth check() throws IOException, InterruptedException {
        try {
            return move.check(record.clusterId());
        } catch (CommandException e) {
            lastProblem = String.valueOf(e.getMessage());
            return null;
        }
    }

    private boolean serves(ClusterHealth health, MemberProcess process)
            throws CommandException, IOException, InterruptedException {
        var member = health.endpointOf(record.memberId()).filter(endpoint -> endpoint.serves());
        if (member.isPresent() && member.get().revision() >= record.revision()) {
            requireRecordedMembers(health);
            return true;
        }
        if (member.isEmpty()) {
            lastProblem = health.whyNotServing(record.memberId()).orElseThrow();
            requireRecordedId(health, process);
            return false;
        }
        lastProblem = "its revision is " + member.get().revision() + ", below " + record.revision();
        // Only a learner, which serves no linearizable read, may be catching up.
        if (health.voters().stream().anyMatch(voter -> voter.getID() == record.memberId())) {
            throw wrongData(process, lastProblem);
        }
        return false;
    }

    /// The unit may have gained `--force-new-cluster` since its last start.
    private void requireRecordedMembers(ClusterHealth health)
            throws CommandException, IOException, InterruptedException {
        var missing = record.members().stream()
                .filter(id -> health.members().stream().noneMatch(member -> member.getID() == id))
                .map(Long::toHexString)
                .toList();
        if (!health.members().isEmpty() && !missing.isEmpty()) {
            var _ = end(Outcome.RUNS);
            throw Move.failure("the member serves, but its cluster has lost the members " + String.join(", ", missing)
                    + ". Unless they were removed on purpose, look for --force-new-cluster in the unit's settings");
        }
    }

    private void requireRecordedId(ClusterHealth health, MemberProcess process)
            throws CommandException, IOException, InterruptedException {
        for (var endpoint : health.endpoints()) {
            boolean isOther = endpoint.memberId() != record.memberId() || endpoint.isOutside(record.clusterId());
            if (endpoint.serves() && isOther && Move.listensAt(process, endpoint.url())) {
                throw wrongData(
                        process,
                        "it is member " + Long.toHexString(endpoint.memberId()) + " of cluster "
                                + Long.toHexString(endpoint.clusterId()));
            }
        }
    }

    /// The unit's settings may have been changed since its last start, or a mount may be missing.
    private void requireRecordedDirectories(MemberProcess process)
            throws CommandException, IOException, InterruptedException {
        var since = started;
        if (since == null || MemberFiles.isOpenIn(process, record.directory())) {
            return;
        }
        var snap = process.snapDirectory();
        boolean isNew = snap.isAt(snap.path())
                && !snap.isAt(record.directory().snap())
                && Files.readAttributes(snap.path(), BasicFileAttributes.class)
                        .creationTime()
                        .toInstant()
                        .isAfter(since);
        if (process.isCetera() && !isNew) {
            return; // its member ID and its revision decide
        }
        var _ = process.handle().destroyForcibly();
        var failure = wrongData(process, "it has opened the backend in " + snap.path() + describeWal(process));
        var member = snap.path().resolve("..").normalize();
        // Some file systems give the time of modification instead, so only the contents are proof.
        if (isNew && Doctor.holdsNoKeys(DataDirectory.of(member.resolve("..").normalize()))) {
            // Cetera would take the empty member for the unit's data.
            var aside = member.resolveSibling("member.empty-" + since.getEpochSecond());
            Files.move(member, aside);
            progress.line(member + " is new and holds no keys, so it was renamed to " + aside + ".");
        }
        throw failure;
    }

    private static String describeWal(MemberProcess process) {
        var wal = process.walDirectory();
        return wal == null ? "" : ", and the WAL in " + wal.path();
    }

    /// Stops a member that this command has started on other directories. In the recorded ones, and in those of a
    /// member that was running, the operator may have restored a backup since the record.
    private CommandException wrongData(MemberProcess process, String evidence)
            throws CommandException, IOException, InterruptedException {
        var finding = process.name() + " does not have the data that member " + Long.toHexString(record.memberId())
                + " had in " + record.dataDir() + ": " + evidence;
        if (started == null || MemberFiles.isOpenIn(process, record.directory())) {
            var _ = end(Outcome.RUNS);
            return Move.failure(finding + ". It keeps running. Unless you have restored a backup, stop " + unit
                    + " and correct its settings");
        }
        stop(process, MoveLease.notGranted());
        move.dropIn().install(record.programPath());
        return Move.failure(finding + ". " + unit + " is stopped, and has the drop-in. Correct its directories or"
                + " mounts, and repeat the command. If you have moved the data on purpose, delete "
                + DropInDirectory.of(unit).path().resolve(MoveRecord.FILE_NAME) + " and start the unit");
    }

    /// Prints why the last start has failed.
    Journal printReason(Program program) throws InterruptedException {
        var journal = started == null ? Journal.recent(unit) : Journal.since(started, unit);
        progress.line(program.text + " has exited. From 'journalctl -u " + unit + "':");
        journal.reason().forEach(line -> progress.line("  " + line));
        return journal;
    }

    /// Returns why the member does not serve, after the outcome [Outcome#RUNS].
    String lastProblem() {
        return lastProblem;
    }

    /// Starts the units that have stopped with this one, and deletes the record. Without a serving member they may
    /// wait for it, so this command does not wait for them.
    ///
    /// @return why one has not started, or an empty string
    String end(Outcome outcome) throws IOException, InterruptedException {
        var failure = "";
        try {
            if (!record.dependents().isEmpty()) {
                progress.line("Starting " + String.join(", ", record.dependents()) + ".");
                if (outcome == Outcome.SERVES) {
                    Unit.start(record.dependents());
                } else {
                    Unit.queueStart(record.dependents());
                }
            }
        } catch (CommandException e) {
            failure = String.valueOf(e.getMessage());
            progress.line(failure);
        }
        move.dropIn().deleteDisabledCopy();
        MoveRecord.delete(DropInDirectory.of(unit));
        return failure;
    }

    /// Waits until the cluster has none of some problems.
    ClusterHealth awaitCluster(Function<ClusterHealth, List<String>> problemsOf)
            throws IOException, InterruptedException {
        while (true) {
            var health = check();
            var problems = health == null ? List.of(lastProblem) : problemsOf.apply(health);
            if (health != null && problems.isEmpty()) {
                return health;
            }
            progress.waiting(String.join("; ", problems));
            Thread.sleep(CHECK_INTERVAL);
        }
    }
}
