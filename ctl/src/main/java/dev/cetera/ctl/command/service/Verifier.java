package dev.cetera.ctl.command.service;

import dev.cetera.ctl.command.service.Switch.Outcome;
import dev.cetera.ctl.command.service.Switch.Program;
import dev.cetera.ctl.health.ClusterHealth;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.systemd.MemberProcess;
import dev.cetera.ctl.systemd.Unit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Compares a member that starts, and then its cluster, with the record of the move. It changes nothing. Confined to
/// the command's thread.
final class Verifier {
    /// How long a member that did not serve before the move is given to serve after it.
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    /// etcd on a wrong directory must be found before it elects itself.
    private static final Duration ETCD_POLL_INTERVAL = Duration.ofMillis(20);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
    private static final Duration JOURNAL_INTERVAL = Duration.ofSeconds(5);

    /// Signals that a process has other data than the recorded. The message is the evidence.
    static final class WrongDataException extends Exception {
        private static final long serialVersionUID = 1;
        final transient MemberProcess process;

        WrongDataException(MemberProcess process, String evidence) {
            super(evidence);
            this.process = process;
        }
    }

    /// Signals that the member serves a cluster that lacks recorded members.
    static final class LostMembersException extends Exception {
        private static final long serialVersionUID = 1;

        LostMembersException(String message) {
            super(message);
        }
    }

    private final Move move;
    private final MoveRecord record;
    private final Unit unit;
    private final Progress progress;
    private long lastJournalCheck;
    private String lastProblem = "";

    Verifier(Move move, MoveRecord record) {
        this.move = move;
        this.record = record;
        this.unit = move.unit();
        this.progress = move.progress();
    }

    /// Follows a start of a unit until its outcome is known.
    ///
    /// @param started when this command started the unit; null if it found the start in progress
    Outcome awaitMember(Program program, StartMonitor monitor, @Nullable Instant started)
            throws WrongDataException, LostMembersException, CommandException, IOException, InterruptedException {
        lastJournalCheck = System.nanoTime();
        long opened = System.nanoTime();
        while (true) {
            boolean isRunning = monitor.poll();
            var process = monitor.process().orElse(null);
            if (process != null && started != null) {
                requireRecordedDirectories(process, started);
            }
            if (!isRunning) {
                return Outcome.EXITED;
            }
            if (process != null && process.isCetera() != (program == Program.CETERA)) {
                return Outcome.OTHER_PROGRAM;
            }
            if (process == null && started != null && keepsExiting(started)) {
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

    private boolean keepsExiting(Instant since) throws InterruptedException {
        if (System.nanoTime() - lastJournalCheck < JOURNAL_INTERVAL.toNanos()) {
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
            throws WrongDataException, LostMembersException {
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
            throw new WrongDataException(process, lastProblem);
        }
        return false;
    }

    /// The unit may have gained `--force-new-cluster` since its last start.
    private void requireRecordedMembers(ClusterHealth health) throws LostMembersException {
        var missing = record.members().stream()
                .filter(id -> health.members().stream().noneMatch(member -> member.getID() == id))
                .map(Long::toHexString)
                .toList();
        if (!health.members().isEmpty() && !missing.isEmpty()) {
            throw new LostMembersException(
                    "the member serves, but its cluster has lost the members " + String.join(", ", missing)
                            + ". Unless they were removed on purpose, look for --force-new-cluster in the unit's settings");
        }
    }

    private void requireRecordedId(ClusterHealth health, MemberProcess process) throws WrongDataException {
        for (var endpoint : health.endpoints()) {
            boolean isOther = endpoint.memberId() != record.memberId() || endpoint.isOutside(record.clusterId());
            if (endpoint.serves() && isOther && Move.listensAt(process, endpoint.url())) {
                throw new WrongDataException(
                        process,
                        "it is member " + Long.toHexString(endpoint.memberId()) + " of cluster "
                                + Long.toHexString(endpoint.clusterId()));
            }
        }
    }

    /// The unit's settings may have been changed since its last start, or a mount may be missing.
    private void requireRecordedDirectories(MemberProcess process, Instant started)
            throws WrongDataException, IOException {
        // In another directory that existed, Cetera's member ID and revision decide.
        if (!MemberFiles.isOpenIn(process, record.directory())
                && (!process.isCetera() || hasNewDirectory(process, started))) {
            var wal = process.walDirectory();
            throw new WrongDataException(
                    process,
                    "it has opened the backend in " + process.snapDirectory().path()
                            + (wal == null ? "" : ", and the WAL in " + wal.path()));
        }
    }

    /// Returns whether a process has its backend in another directory than the recorded, which seems to have been
    /// created since a time.
    boolean hasNewDirectory(MemberProcess process, Instant since) throws IOException {
        var snap = process.snapDirectory();
        return snap.isAt(snap.path())
                && !snap.isAt(record.directory().snap())
                && Files.readAttributes(snap.path(), BasicFileAttributes.class)
                        .creationTime()
                        .toInstant()
                        .isAfter(since);
    }

    /// Returns why the member does not serve, after the outcome [Outcome#RUNS].
    String lastProblem() {
        return lastProblem;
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
