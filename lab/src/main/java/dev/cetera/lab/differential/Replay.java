package dev.cetera.lab.differential;

import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.differential.Step.Action;
import dev.cetera.lab.differential.Step.Call;
import dev.cetera.lab.differential.Step.Launch;
import dev.cetera.lab.differential.Step.Mode;
import dev.cetera.lab.differential.Step.Operation;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// Runs a script on a mixed cluster and an all-Go cluster in lockstep.
///
/// The all-Go cluster is a valid oracle only while its own members are running and agree. Otherwise the history has hit
/// an etcd bug and ends without a verdict. Confined to one thread; each step uses a second thread for the mixed
/// cluster.
final class Replay {
    private static final int CALLS_BETWEEN_COMPARISONS = 60;

    private static final Request MARKER_PUT = new Request(
            "Put", PutRequest.newBuilder().setKey(Values.bytes("marker")).build());

    private final Topology topology;
    private final Deployment mixed;
    private final Deployment reference;
    private final AtomicReference<TrackedState> trackedState;
    private final Report report = new Report();
    private final CallComparison calls;
    private final StateComparison states;
    private TrackedState stateAtBackup = TrackedState.INITIAL;
    private int stepIndex;

    /// The last step after which all members had the same state.
    private int lastAgreedStep = -1;

    private Replay(
            Script script,
            Topology topology,
            Deployment mixed,
            Deployment reference,
            AtomicReference<TrackedState> trackedState) {
        this.topology = topology;
        this.mixed = mixed;
        this.reference = reference;
        this.trackedState = trackedState;
        this.calls = new CallComparison(topology, script.options(), mixed, reference, trackedState, report);
        this.states = new StateComparison(topology, mixed, reference);
    }

    /// Runs the script and stops all processes. The step timestamps and the members' logs and data remain in
    /// `directory`.
    static Report run(Script script, Program cetera, Path directory) throws IOException {
        Path jwtKey = Files.writeString(Files.createDirectories(directory).resolve("jwt.key"), "test-secret".repeat(4));
        var programs = new Programs(cetera, script.options(), jwtKey);
        var topology = new Topology(script.release(), script.initialMembers());
        var trackedState = new AtomicReference<>(TrackedState.INITIAL);
        try (var mixed = new Deployment(Side.MIXED, directory.resolve("mixed"), programs, topology, trackedState::get);
                var reference = new Deployment(
                        Side.REFERENCE, directory.resolve("all-go"), programs, topology, trackedState::get);
                var trace = new PrintWriter(Files.newBufferedWriter(directory.resolve("steps.log")), true)) {
            return new Replay(script, topology, mixed, reference, trackedState).run(script.steps(), trace);
        }
    }

    private Report run(List<Step> steps, PrintWriter trace) {
        try {
            for (stepIndex = 0; stepIndex < steps.size(); stepIndex++) {
                report.beginStep(stepIndex);
                if (topology.allows(steps.get(stepIndex))) {
                    trace.println(Instant.now() + " step " + (stepIndex + 1) + ": "
                            + ScriptFormat.print(steps.get(stepIndex)));
                    perform(steps.get(stepIndex));
                }
            }
            calls.closeWatches();
            compareStates();
        } catch (ReplayException failure) {
            diagnose(failure);
        }
        return report;
    }

    private void perform(Step nextStep) {
        if (nextStep instanceof Call call) {
            if (calls.compare(call) || stepIndex - lastAgreedStep > CALLS_BETWEEN_COMPARISONS) {
                compareStates();
            }
            return;
        }
        report.countLifeCycleStep();
        calls.closeWatches();
        prepare(nextStep);
        topology.apply(nextStep);
        performInBoth(nextStep);
        if (!(nextStep instanceof Operation operation && operation.action() == Action.LEAD)) {
            compareStates();
        }
    }

    private void prepare(Step nextStep) {
        Action action = nextStep instanceof Operation operation ? operation.action() : null;
        Mode mode = nextStep instanceof Launch launch ? launch.mode() : null;
        if (mode != null || action == Action.UPGRADE || action == Action.DOWNGRADE) {
            calls.dropTokens();
        }
        if (action == Action.BACKUP || action == Action.COPY_BACKEND) {
            stateAtBackup = Objects.requireNonNull(trackedState.get());
        }
        if (mode == Mode.RESTORE) {
            trackedState.set(stateAtBackup);
        } else if (topology.hasQuorum()) {
            boolean stopsMember = action == Action.STOP || action == Action.KILL || action == Action.UPGRADE;
            // On restart, etcd 3.3 and 3.4 apply the entries after the last key change again: auth entries twice, and
            // writes that an alarm had rejected.
            boolean writesMarker = (stopsMember || mode == Mode.FORCE_NEW_CLUSTER)
                    && topology.version().isBefore(Release.V3_5);
            for (Deployment cluster : List.of(mixed, reference)) {
                if (writesMarker) {
                    var _ = cluster.client().sendAsRoot(topology.leader(), MARKER_PUT);
                }
                topology.running().forEach(cluster.client()::catchUp);
            }
            if (writesMarker) {
                // This commits the backends, so that offline tools find the same revision after a kill.
                compareStates();
            }
        }
    }

    private void performInBoth(Step nextStep) {
        ResultPair<String> reports = ResultPair.run(() -> mixed.perform(nextStep), () -> reference.perform(nextStep));
        if (!reports.mixed().equals(reports.reference())) {
            String text = ScriptFormat.print(nextStep);
            report.add(new Finding(
                    Finding.Kind.RESPONSE,
                    text.split(" ", -1)[0],
                    text + "\n  mixed: " + reports.mixed() + "\n  all-Go: " + reports.reference()));
        }
    }

    private void compareStates() {
        states.checkBoth();
        lastAgreedStep = stepIndex;
    }

    /// Decides which cluster is at fault. A crash is reported in preference to the timeouts that it causes.
    private void diagnose(ReplayException failure) {
        ReplayException referenceFailure = failure.side() == Side.REFERENCE
                ? Objects.requireNonNullElse(failureOf(reference.processes()::checkForCrash), failure)
                : failureOf(states::checkReference);
        if (referenceFailure != null) {
            report.failReference(referenceFailure.finding(), lastAgreedStep);
        } else {
            report.add(Objects.requireNonNullElse(failureOf(mixed.processes()::checkForCrash), failure)
                    .finding());
        }
    }

    private static @Nullable ReplayException failureOf(Runnable check) {
        try {
            check.run();
            return null;
        } catch (ReplayException e) {
            return e;
        }
    }
}
