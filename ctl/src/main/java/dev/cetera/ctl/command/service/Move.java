package dev.cetera.ctl.command.service;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.ctl.command.service.MovePlanner.Phase;
import dev.cetera.ctl.command.service.Switch.Program;
import dev.cetera.ctl.doctor.FindingsPrinter;
import dev.cetera.ctl.health.ClusterHealth;
import dev.cetera.ctl.health.Endpoint;
import dev.cetera.ctl.health.HealthQuery;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.systemd.DropIn;
import dev.cetera.ctl.systemd.DropInDirectory;
import dev.cetera.ctl.systemd.ListeningSockets;
import dev.cetera.ctl.systemd.MemberProcess;
import dev.cetera.ctl.systemd.Unit;
import dev.cetera.ctl.systemd.UnitState;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A unit as a `service` command has found it, with the checks and the parts of the plan that both commands have.
/// Confined to the command's thread.
///
/// @param process null if no process of the unit has a backend open
/// @param unfinished the record of a move that was interrupted, or null
record Move(
        Session session,
        Progress progress,
        Unit unit,
        UnitState state,
        DropIn dropIn,
        @Nullable MemberProcess process,
        @Nullable MoveRecord unfinished) {
    static final String MANUAL = "/usr/share/doc/cetera/docs/moving.md";

    /// Examines the unit that the arguments name. With `--yes`, it first takes the unit's lock until the session ends.
    static Move open(Session session) throws CommandException, IOException, InterruptedException {
        var unit = unitOf(session);
        var _ = session.target(); // prompts for a password, and fails on a bad flag
        var progress = new Progress(session.terminal().out());
        if (session.flags().isTrue("yes")) {
            lock(session, unit, progress);
        }
        var record = MoveRecord.read(DropInDirectory.of(unit)).orElse(null);
        if (record != null && session.flags().isTrue("yes")) {
            Unit.reload();
        }
        var state = unit.state();
        if (record == null && state.needsReload()) {
            throw refusal(
                    "the files of " + unit + " have changed since systemd read them; run 'systemctl daemon-reload'");
        }
        return new Move(
                session,
                progress,
                unit,
                state,
                DropIn.of(unit, state),
                MemberProcess.find(state).orElse(null),
                record);
    }

    /// Returns the unit that the arguments name, if the caller is root.
    static Unit unitOf(Session session) throws CommandException, IOException, InterruptedException {
        session.require(session.args().size() <= 1, "the command takes at most one unit");
        var unit = Unit.find(session.args().isEmpty() ? "etcd" : session.arg(0));
        if (!Integer.valueOf(0).equals(Files.getAttribute(Path.of("/proc/self"), "unix:uid"))) {
            throw refusal("only root can examine and change " + unit);
        }
        return unit;
    }

    private static void lock(Session session, Unit unit, Progress progress) throws IOException {
        var file = FileChannel.open(
                Path.of("/run/cetera-move-" + unit + ".lock"),
                Set.of(CREATE, WRITE),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        session.onClose(() -> {
            try {
                file.close();
            } catch (IOException _) {
                // The end of the process releases the lock too.
            }
        });
        if (file.tryLock() == null) {
            progress.line("Waiting for another command that moves " + unit + ".");
            var _ = file.lock();
        }
    }

    /// Returns the failure of a command that has changed nothing.
    static CommandException refusal(String reason) {
        return failure(reason);
    }

    static CommandException failure(String message) {
        return new CommandException(ExitCode.ERROR, FindingsPrinter.escape(message));
    }

    /// Returns the failure of a command that leaves the unit without a running member.
    static CommandException memberDown(String reason) {
        return new CommandException(ExitCode.MEMBER_DOWN, FindingsPrinter.escape("the member is down: " + reason));
    }

    /// Returns the message for a unit that cannot be handed back.
    String needsManualSteps(String reason) {
        return unit + " " + reason + "; follow 'Move back by hand' in " + MANUAL;
    }

    MovePlanner.Plan plan(Program target) {
        return MovePlanner.plan(target, observe(state, process));
    }

    /// Describes the unit for the planner, with the files that it has now.
    MovePlanner.Observation observe(UnitState now, @Nullable MemberProcess member) {
        Program program = null;
        if (member != null) {
            program = member.isCetera() ? Program.CETERA : Program.ETCD;
        }
        return new MovePlanner.Observation(
                program, phaseOf(now), dropIn.exists(), DropInDirectory.of(unit).has(MoveRecord.FILE_NAME));
    }

    private static Phase phaseOf(UnitState state) {
        if (state.isStopped()) {
            return Phase.STOPPED;
        }
        if (state.isStopping()) {
            return state.isDeactivating() ? Phase.DEACTIVATING : Phase.STOP_QUEUED;
        }
        return state.awaitsAutomaticRestart() ? Phase.AWAITS_RESTART : Phase.ACTIVE;
    }

    /// Mounts what the stopped unit needs, until this command ends. If that fails, the check of the data decides.
    void holdMounts() throws CommandException, InterruptedException {
        for (var path : unit.volatileMounts()) {
            progress.line("Mounting " + path + " for the check.");
            try {
                Unit.holdMount(path);
            } catch (CommandException e) {
                progress.line(String.valueOf(e.getMessage()));
            }
        }
    }

    boolean isWithoutCheck() {
        return session.flags().isTrue("without-check");
    }

    /// Returns whether to carry out the plan, and otherwise says how.
    boolean isConfirmed() {
        if (!session.flags().isTrue("yes")) {
            progress.line("");
            progress.line("Nothing was changed. To carry out this plan, add --yes.");
        }
        return session.flags().isTrue("yes");
    }

    ClusterHealth check(long clusterId) throws CommandException, IOException, InterruptedException {
        try {
            return HealthQuery.run(session.target(), session.timeout(), clusterId);
        } catch (CommandException e) {
            throw e.exitCode() == ExitCode.BAD_CONNECTION
                    ? new CommandException(e.exitCode(), e.getMessage() + ". Check --user and --password")
                    : e;
        }
    }

    /// Returns the first of the endpoints at which a process listens, or null if it listens nowhere yet.
    ///
    /// @throws CommandException if it listens at none of them
    @Nullable
    String endpointOf(MemberProcess member) throws CommandException, IOException {
        ListeningSockets sockets;
        try {
            sockets = ListeningSockets.of(member.handle().pid());
        } catch (IOException e) {
            if (member.handle().isAlive()) {
                throw e;
            }
            return null;
        }
        var endpoints = session.target().endpoints();
        var endpoint = endpoints.stream().filter(sockets::includes).findFirst();
        if (endpoint.isEmpty() && !(sockets.ports().isEmpty() && sockets.files().isEmpty())) {
            throw refusal("the member of " + unit + " is none of the endpoints " + String.join(",", endpoints)
                    + "; add its client address to --endpoints. It listens on " + sockets.describe());
        }
        return endpoint.orElse(null);
    }

    /// Returns whether a process that may have exited listens at an endpoint.
    static boolean listensAt(MemberProcess member, String endpoint) {
        try {
            return ListeningSockets.of(member.handle().pid()).includes(endpoint);
        } catch (IOException _) {
            return false;
        }
    }

    /// Returns the units that stop with this one, or that an interrupted move has stopped.
    List<String> dependents() throws CommandException, InterruptedException {
        return Stream.concat(
                        unit.dependents().stream(),
                        Stream.ofNullable(unfinished).flatMap(move -> move.dependents().stream()))
                .distinct()
                .toList();
    }

    /// Prints the part of the plan that describes the member and its stop.
    void printPlan(String title, EtcdProgram etcd, MemberFiles files, ClusterHealth health)
            throws CommandException, InterruptedException {
        progress.line(title);
        progress.fact("Member", health.describe(files.memberId()));
        progress.fact("etcd", etcd);
        progress.fact("Data", files.directory().path());
        progress.fact("WAL", files.directory().wal());
        progress.fact("Drop-in", dropIn.file());
        int voters = health.voters().size();
        progress.fact(
                "Voters",
                voters == 0
                        ? "unknown"
                        : voters + ", healthy: " + health.healthyVoters().size());
        progress.fact("Revision", health.revision() == 0 ? "unknown" : health.revision());
        var dependents = dependents();
        if (!dependents.isEmpty()) {
            progress.line("These units stop with it, and are started again: " + String.join(", ", dependents) + ".");
        }
        if (voters < ClusterHealth.MIN_REDUNDANT_VOTERS
                && health.voters().stream().anyMatch(voter -> voter.getID() == files.memberId())) {
            progress.line("The stop interrupts the cluster, which has no quorum without this member.");
        }
    }

    /// Returns the record of a move that begins now.
    MoveRecord newRecord(EtcdProgram etcd, MemberFiles files, ClusterHealth health)
            throws CommandException, InterruptedException {
        var serving = new ArrayList<>(
                health.healthyVoters().stream().map(Member::getID).toList());
        if (!serving.contains(files.memberId())
                && health.endpointOf(files.memberId()).filter(Endpoint::serves).isPresent()) {
            serving.add(files.memberId());
        }
        return new MoveRecord(
                etcd.path().toString(),
                files.directory().path().toString(),
                files.directory().wal().toString(),
                files.memberId(),
                files.clusterId(),
                health.revision() == 0 && unfinished != null && unfinished.memberId() == files.memberId()
                        ? unfinished.revision()
                        : health.revision(),
                health.members().stream().map(Member::getID).toList(),
                serving,
                dependents());
    }

    /// Checks a unit that already runs the requested program, and changes nothing.
    void verify(MemberProcess member) throws CommandException, IOException, InterruptedException {
        progress.line(unit + " already runs " + member.name() + ".");
        var files = MemberFiles.find(session.flags(), member, null);
        var _ = endpointOf(member);
        var health = check(files.clusterId());
        var problems = new ArrayList<>(health.voterProblems());
        if (problems.isEmpty() || health.members().isEmpty()) {
            health.whyNotServing(files.memberId()).ifPresent(problems::addFirst);
        }
        if (!problems.isEmpty()) {
            throw failure("the check has failed: " + String.join("; ", problems));
        }
        progress.line("Member " + health.describe(files.memberId()) + " serves revision " + health.revision()
                + ", and all voters are healthy.");
    }
}
