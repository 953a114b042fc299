package dev.cetera.ctl.command.service;

import dev.cetera.ctl.doctor.DataDirectory;
import dev.cetera.ctl.doctor.Doctor;
import dev.cetera.ctl.doctor.Finding;
import dev.cetera.ctl.doctor.FindingsPrinter;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.systemd.DropInDirectory;
import dev.cetera.ctl.systemd.MemberProcess;
import dev.cetera.ctl.systemd.Unit;
import dev.cetera.disk.IoErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The steps that change the program of a unit, in either direction. Confined to the command's thread.
final class Switch {
    /// The two programs of a unit.
    enum Program {
        ETCD("etcd"),
        CETERA("Cetera");

        final String text;

        Program(String text) {
            this.text = text;
        }

        Program other() {
            return this == ETCD ? CETERA : ETCD;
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

    private final Verifier verifier;

    Switch(Move move, MoveRecord record) {
        this.move = move;
        this.record = record;
        this.unit = move.unit();
        this.progress = move.progress();
        this.verifier = new Verifier(move, record);
    }

    /// Stores the record, which precedes every other change.
    void begin() throws IOException {
        record.write(DropInDirectory.of(unit));
    }

    /// Restarts the unit, and ends the process that runs now within the lease.
    void restart(@Nullable MemberProcess process, MoveLease lease) throws CommandException, InterruptedException {
        started = Instant.now();
        startMonitor = new Stopper(unit, progress).restart(process, lease);
    }

    void stop(@Nullable MemberProcess process, MoveLease lease) throws CommandException, InterruptedException {
        new Stopper(unit, progress).stop(process, lease);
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
    /// @throws CommandException if the member has other data than the recorded, or its cluster has lost members
    Outcome await(Program program) throws CommandException, IOException, InterruptedException {
        try {
            return verifier.awaitMember(program, startMonitor != null ? startMonitor : new StartMonitor(unit), started);
        } catch (Verifier.LostMembersException e) {
            var _ = end(Outcome.RUNS);
            throw Move.failure(String.valueOf(e.getMessage()));
        } catch (Verifier.WrongDataException e) {
            var failure = wrongData(e.process, String.valueOf(e.getMessage()));
            setAsideIfEmpty(e.process);
            throw failure;
        }
    }

    /// Returns when this command last started the unit; null if it has not.
    @Nullable
    Instant started() {
        return started;
    }

    Verifier verifier() {
        return verifier;
    }

    /// Cetera would take an empty member that this start has created for the unit's data. Some file systems give the
    /// time of modification for that of creation, so only the contents are proof.
    private void setAsideIfEmpty(MemberProcess process) throws IOException {
        var since = started;
        var member = process.snapDirectory().path().resolve("..").normalize();
        if (since != null
                && !process.handle().isAlive()
                && verifier.hasNewDirectory(process, since)
                && Doctor.holdsNoKeys(DataDirectory.of(member.resolve("..").normalize()))) {
            var aside = member.resolveSibling("member.empty-" + since.getEpochSecond());
            Files.move(member, aside);
            progress.line(member + " is new and holds no keys, so it was renamed to " + aside + ".");
        }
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
        var _ = process.handle().destroyForcibly();
        stop(process, MoveLease.notGranted());
        move.dropIn().install(record.programPath());
        return Move.memberDown(finding + ". " + unit + " is stopped, and has the drop-in. Correct its directories or"
                + " mounts, and repeat the command. If you have moved the data on purpose, delete "
                + DropInDirectory.of(unit).path().resolve(MoveRecord.FILE_NAME) + " and start the unit");
    }

    /// Prints why the last start has failed.
    void printReason(Program program) throws InterruptedException {
        var journal = started == null ? Journal.recent(unit) : Journal.since(started, unit);
        progress.line(program.text + " has exited. From 'journalctl -u " + unit + "':");
        journal.reason().forEach(line -> progress.line("  " + line));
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
}
