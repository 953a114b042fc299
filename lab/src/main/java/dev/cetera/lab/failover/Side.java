package dev.cetera.lab.failover;

import dev.cetera.lab.cluster.Processes;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.failover.Application.Call;
import dev.cetera.lab.failover.Scenario.Length;
import dev.cetera.lab.failover.Scenario.Tokens;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/// The timeline of a scenario on the cluster of one program. Confined to one thread.
final class Side {
    /// Separates the kinds of call, so that each takes its own turn through a client's endpoints.
    private static final Duration CALL_SPACING = Duration.ofMillis(300);

    /// @param recoveries the results of [RecoveryProbe], if the scenario measures gains
    record Result(Map<Outcomes.Key, Outcomes.Tally> tallies, Map<Route, String> recoveries) {
        Outcomes.Tally tally(Outcomes.Key key) {
            return Objects.requireNonNull(tallies.get(key));
        }
    }

    private final Scenario scenario;
    private final Lockstep lockstep;
    private final FailoverCluster.Restarter restarter;
    private final Path directory;
    private final Outcomes outcomes = new Outcomes();
    private long faultNanos;

    Side(Scenario scenario, Lockstep lockstep, FailoverCluster.Restarter restarter, Path directory) throws IOException {
        this.scenario = scenario;
        this.lockstep = lockstep;
        this.restarter = restarter;
        this.directory = Files.createDirectories(directory);
    }

    /// Runs `program` as the members, and `proxy` on [Route.PathKind#CETERA_PROXY].
    Result run(Program program, Program proxy, List<Route> routes) throws Exception {
        log("starting the members");
        try (var deployment = new Deployment(scenario, program, directory);
                var processes = new Processes(directory);
                var drivers = new Drivers(processes)) {
            deployment.start();
            var paths = new ClientPaths(deployment, proxy, routes, directory, processes);
            lockstep.awaitOtherSide();
            try (var keys = new SharedKeys(
                            deployment.settings(List.of(deployment.lastVoter().endpoint()), false));
                    var workload = new Workload(paths, keys, outcomes)) {
                log("starting the clients");
                workload.start(scenario, routes, deployment, drivers);
                // A waiter's watch opens just after its key appears.
                Thread.sleep(500);
                paths.unpin();
                log("clients have started");
                Thread.sleep((scenario.tokens() == Tokens.EXPIRED ? Deployment.SHORT_TOKEN_TTL : Duration.ZERO)
                        .plusSeconds(2));
                deployment.placeLeader();
                lockstep.awaitOtherSide();

                Map<Route, String> recoveries;
                try (var _ = new OverloadGuard()) {
                    recoveries = runFault(deployment, workload, keys, paths.haproxy);
                }
                workload.finish();
                judgeProcesses(processes, routes, outcomes);
                log("finished");
                lockstep.awaitOtherSide();
                var tallies = outcomes.tallies();
                Files.write(
                        directory.resolve("outcomes.txt"),
                        tallies.entrySet().stream()
                                .map(entry -> entry.getKey().subject() + ": "
                                        + entry.getKey().expectation() + ": " + entry.getValue())
                                .toList());
                return new Result(tallies, recoveries);
            }
        }
    }

    private Map<Route, String> runFault(Deployment deployment, Workload workload, SharedKeys keys, Haproxy haproxy)
            throws Exception {
        log("injecting " + scenario.fault());
        deployment.faults.inject(scenario.fault(), deployment.victim());
        if (scenario.fault().isGracefulStop()) {
            // The timeline starts at the exit. etcd closes its listener a request timeout before that, so the balancer
            // has dropped it by now. Only a faster program's calls would meet the time until the next checks.
            haproxy.dropFirstMember();
        } else if (scenario.fault() == MemberFault.LEADER_KILLED) {
            // Whether a call at this instant still goes to the dead connection is a race within the client.
            Thread.sleep(CALL_SPACING);
        }
        faultNanos = System.nanoTime();
        var recoveries = new FutureTask<Map<Route, String>>(
                () -> scenario.measuresGains() ? new RecoveryProbe().run(workload.applications(), haproxy) : Map.of());
        Thread.startVirtualThread(recoveries);
        // Whether a short deadline outlasts an election is chance, so these calls have long ones.
        startCalls(workload, Duration.ZERO, "at the onset", Call.LONG_WRITE, Call.LONG_READ);
        if (scenario.length() == Length.MEDIUM) {
            startCalls(workload, scenario.detectionTime(), "during the fault", Call.LONG_WRITE, Call.SHORT_READ);
        } else if (scenario.length() == Length.LONG) {
            sleepUntil(Duration.ofSeconds(12));
            workload.beginLateClients();
            startCalls(workload, Duration.ofSeconds(14), "during the fault", Call.SHORT_WRITE, Call.SHORT_READ);
            // One more version may have been committed without a response before the fault.
            long version = keys.busyVersion() + 2;
            sleepUntil(Duration.ofSeconds(16));
            workload.lateClients().forEach(client -> client.unblock(keys));
            sleepUntil(scenario.faultDuration());
            workload.applications().forEach(application -> application.judgeDuringFault(version, outcomes));
            workload.lateClients().forEach(client -> client.judgeDuringFault(keys, outcomes));
        }
        sleepUntil(scenario.faultDuration());
        log("ending the fault");
        deployment.faults.heal(restarter);
        log("members are healthy");
        // A lease whose renewals stopped with the fault needs this long to expire.
        sleepUntil(scenario.lockTtl().plusSeconds(1));
        return recoveries.get();
    }

    /// Records which processes of the routes still run. Any other one is the lab's own, and must not have exited.
    private static void judgeProcesses(Processes processes, List<Route> routes, Outcomes outcomes) throws IOException {
        for (var entry : processes.byName().entrySet()) {
            boolean alive = entry.getValue().isAlive();
            if (routes.stream().anyMatch(route -> route.subjects().contains(entry.getKey()))) {
                outcomes.of(entry.getKey())
                        .record(
                                Verdict.KEEPS_RUNNING,
                                alive,
                                alive ? "" : "exit code " + entry.getValue().exitValue());
            } else if (!alive) {
                throw new IOException(entry.getKey() + " has exited");
            }
        }
    }

    private void startCalls(Workload workload, Duration offset, String phase, Call... calls)
            throws InterruptedException {
        for (int i = 0; i < calls.length; i++) {
            sleepUntil(offset.plus(CALL_SPACING.multipliedBy(i)));
            workload.startCalls(phase, calls[i]);
        }
    }

    /// Sleeps until `offset` after the start of the fault.
    private void sleepUntil(Duration offset) throws InterruptedException {
        TimeUnit.NANOSECONDS.sleep(faultNanos + offset.toNanos() - System.nanoTime());
    }

    private void log(String step) throws IOException {
        Files.writeString(
                directory.resolve("timeline.txt"),
                Instant.now() + " " + step + "\n",
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
    }
}
