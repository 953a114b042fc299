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

    private static final Request MARKER = new Request(
            "Put", PutRequest.newBuilder().setKey(Values.bytes("marker")).build());

    private final Topology topology;
    private final Deployment mixed;
    private final Deployment reference;
    private final AtomicReference<Facts> facts;
    private final Report report = new Report();
    private final CallComparison calls;
    private final StateComparison states;
    private Facts factsOfBackup = Facts.INITIAL;
    private int step;

    /// The last step after which all members had the same state.
    private int lastAgreement = -1;

    private Replay(
            Script script, Topology topology, Deployment mixed, Deployment reference, AtomicReference<Facts> facts) {
        this.topology = topology;
        this.mixed = mixed;
        this.reference = reference;
        this.facts = facts;
        this.calls = new CallComparison(topology, script.options(), mixed, reference, facts, report);
        this.states = new StateComparison(topology, mixed, reference);
    }

    /// Runs the script and stops all processes. The step timestamps and the members' logs and data remain in
    /// `directory`.
    static Report run(Script script, Program cetera, Path directory) throws IOException {
        Path jwtKey = Files.writeString(Files.createDirectories(directory).resolve("jwt.key"), "test-secret".repeat(4));
        var programs = new Programs(cetera, script.options(), jwtKey);
        var topology = new Topology(script.release(), script.founders());
        var facts = new AtomicReference<>(Facts.INITIAL);
        try (var mixed = new Deployment(Side.MIXED, directory.resolve("mixed"), programs, topology, facts::get);
                var reference =
                        new Deployment(Side.REFERENCE, directory.resolve("all-go"), programs, topology, facts::get);
                var trace = new PrintWriter(Files.newBufferedWriter(directory.resolve("steps.log")), true)) {
            return new Replay(script, topology, mixed, reference, facts).run(script.steps(), trace);
        }
    }

    private Report run(List<Step> steps, PrintWriter trace) {
        try {
            for (step = 0; step < steps.size(); step++) {
                report.beginStep(step);
                if (topology.allows(steps.get(step))) {
                    trace.println(Instant.now() + " step " + (step + 1) + ": " + ScriptFormat.print(steps.get(step)));
                    perform(steps.get(step));
                }
            }
            calls.closeWatches();
            compareStates();
        } catch (ReplayException failure) {
            diagnose(failure);
        }
        return report;
    }

    private void perform(Step next) {
        if (next instanceof Call call) {
            if (calls.compare(call) || step - lastAgreement > CALLS_BETWEEN_COMPARISONS) {
                compareStates();
            }
            return;
        }
        report.countLifeCycleStep();
        calls.closeWatches();
        prepare(next);
        topology.apply(next);
        performInBoth(next);
        if (!(next instanceof Operation operation && operation.action() == Action.LEAD)) {
            compareStates();
        }
    }

    private void prepare(Step next) {
        Action action = next instanceof Operation operation ? operation.action() : null;
        Mode mode = next instanceof Launch launch ? launch.mode() : null;
        if (mode != null || action == Action.UPGRADE || action == Action.DOWNGRADE) {
            calls.dropTokens();
        }
        if (action == Action.BACKUP || action == Action.COPY_BACKEND) {
            factsOfBackup = Objects.requireNonNull(facts.get());
        }
        if (mode == Mode.RESTORE) {
            facts.set(factsOfBackup);
        } else if (topology.hasQuorum()) {
            boolean stops = action == Action.STOP || action == Action.KILL || action == Action.UPGRADE;
            // On restart, etcd 3.3 and 3.4 apply the entries after the last key change again: auth entries twice, and
            // writes that an alarm had rejected.
            boolean marks = (stops || mode == Mode.FORCE_NEW_CLUSTER)
                    && topology.version().before(Release.V3_5);
            for (Deployment cluster : List.of(mixed, reference)) {
                if (marks) {
                    var _ = cluster.client().sendAsRoot(topology.leader(), MARKER);
                }
                topology.running().forEach(cluster.client()::catchUp);
            }
            if (marks) {
                // This commits the backends, so that offline tools find the same revision after a kill.
                compareStates();
            }
        }
    }

    private void performInBoth(Step next) {
        Both<String> reports = Both.run(() -> mixed.perform(next), () -> reference.perform(next));
        if (!reports.mixed().equals(reports.reference())) {
            String text = ScriptFormat.print(next);
            report.add(new Finding(
                    Finding.Kind.RESPONSE,
                    text.split(" ", -1)[0],
                    text + "\n  mixed: " + reports.mixed() + "\n  all-Go: " + reports.reference()));
        }
    }

    private void compareStates() {
        states.checkBoth();
        lastAgreement = step;
    }

    /// Decides which cluster is at fault. A crash is reported in preference to the timeouts that it causes.
    private void diagnose(ReplayException failure) {
        ReplayException ofReference = failure.side() == Side.REFERENCE
                ? Objects.requireNonNullElse(failureOf(reference.processes()::checkForCrash), failure)
                : failureOf(states::checkReference);
        if (ofReference != null) {
            report.failReference(ofReference.finding(), lastAgreement);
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
