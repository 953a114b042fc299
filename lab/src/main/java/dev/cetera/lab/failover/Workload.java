package dev.cetera.lab.failover;

import dev.cetera.lab.failover.Application.Call;
import dev.cetera.lab.failover.Scenario.Tokens;
import dev.cetera.testkit.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/// Takes all applications of one [Side] through the steps of a scenario. One thread calls the steps, and each call of
/// an application has a virtual thread.
final class Workload implements AutoCloseable {
    private static final Duration START_TIMEOUT = Duration.ofSeconds(30);

    /// More would delay the heartbeats of a member that is still loading classes.
    private static final int CONCURRENT_STARTS = 4;

    /// Covers gRPC's reconnection backoff after the longest fault.
    private static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(25);

    private final ExecutorService tasks = Executors.newVirtualThreadPerTaskExecutor();
    private final List<Application> applications = new CopyOnWriteArrayList<>();
    private final List<LateClient> lateClients = new CopyOnWriteArrayList<>();
    private final List<PendingCall> calls = new CopyOnWriteArrayList<>();
    private final ClientPaths paths;
    private final SharedKeys keys;
    private final Outcomes outcomes;

    /// @param error empty after a success
    private record PendingCall(String subject, String expectation, CompletableFuture<String> error) {}

    Workload(ClientPaths paths, SharedKeys keys, Outcomes outcomes) {
        this.paths = paths;
        this.keys = keys;
        this.outcomes = outcomes;
    }

    /// Opens all watches, and then all locks, so that nothing is written between the watched keys and the last
    /// watch. A short-lived token would not last from one pass to the next, so then each application opens both at
    /// once.
    void start(Scenario scenario, List<Route> routes, Deployment deployment, Drivers drivers)
            throws IOException, InterruptedException {
        boolean onePass = scenario.tokens() == Tokens.EXPIRED;
        var steps = new LinkedHashMap<String, Callable<Application>>();
        // Each kind of client starts early, so that the servers load its classes before they are busy.
        for (var route : routes.stream()
                .sorted(Comparator.comparing(Route::path).reversed())
                .toList()) {
            for (boolean requireLeader : scenario.alsoRequiresLeader(route) ? List.of(false, true) : List.of(false)) {
                var settings = deployment.settings(paths.endpoints(route.path()), requireLeader);
                steps.put(Application.name(route, requireLeader), () -> {
                    var application =
                            new Application(route, requireLeader, () -> drivers.connect(route.client(), settings));
                    if (scenario.hasLateClient(route) && !requireLeader) {
                        var driver = drivers.connect(route.client(), settings);
                        lateClients.add(new LateClient(
                                application.name(), Application.watching(driver, SharedKeys.QUIET, new StreamLog())));
                    }
                    return onePass ? withLocks(application, scenario) : application;
                });
            }
        }
        keys.create(List.copyOf(steps.keySet()));
        if (onePass) {
            keys.advanceRevision();
        } else {
            runStartSteps(steps)
                    .forEach(application -> steps.put(application.name(), () -> withLocks(application, scenario)));
        }
        applications.addAll(runStartSteps(steps));
        awaitAtMost(
                START_TIMEOUT,
                () -> keys.owners(SharedKeys.AWAITED)
                        .containsAll(applications.stream()
                                .filter(Application::isWaiting)
                                .map(Application::name)
                                .toList()));
        var _ = tasks.submit(() -> {
            while (true) {
                // A write may hang or fail during the fault.
                var _ = tasks.submit(keys::writeBusyKey);
                Thread.sleep(1500);
            }
        });
    }

    private Application withLocks(Application application, Scenario scenario) throws Exception {
        tasks.execute(application::waitForLock);
        application.holdLock(scenario.lockTtl());
        return application;
    }

    private static List<Application> runStartSteps(Map<String, Callable<Application>> steps)
            throws IOException, InterruptedException {
        var threads = Executors.newFixedThreadPool(CONCURRENT_STARTS);
        try {
            var results = new LinkedHashMap<String, Future<Application>>();
            steps.forEach((name, step) -> results.put(name, threads.submit(step)));
            var started = new ArrayList<Application>();
            for (var result : results.entrySet()) {
                try {
                    started.add(result.getValue().get(START_TIMEOUT.toSeconds(), TimeUnit.SECONDS));
                } catch (ExecutionException | TimeoutException e) {
                    throw new IOException(result.getKey() + " did not start: " + Outcomes.describe(e), e);
                }
            }
            return started;
        } finally {
            threads.shutdownNow();
        }
    }

    List<Application> applications() {
        return List.copyOf(applications);
    }

    List<LateClient> lateClients() {
        return List.copyOf(lateClients);
    }

    void beginLateClients() {
        lateClients.forEach(client -> client.begin(keys, tasks));
    }

    /// Starts a call for each endpoint of each application, so that a round-robin balancer sends one to the victim.
    /// Behind a gRPC proxy, the applications of each kind make at least three calls together.
    void startCalls(String phase, Call call) {
        for (var application : applications) {
            var path = application.route.path();
            var subject = Application.name(application.route.callSubject(), application.requireLeader);
            int count = path.isGrpcProxy()
                    ? Math.ceilDiv(3, countLike(application))
                    : paths.endpoints(path).size();
            for (int i = 0; i < count; i++) {
                calls.add(new PendingCall(
                        subject,
                        Labels.of(call) + " succeeds " + phase,
                        CompletableFuture.supplyAsync(() -> application.call(call), tasks)));
            }
        }
    }

    /// Counts the applications with the same path and the same requirement of a leader.
    private int countLike(Application application) {
        return (int) applications.stream()
                .filter(other -> other.route.path() == application.route.path()
                        && other.requireLeader == application.requireLeader)
                .count();
    }

    /// Lets the applications recover from a fault that has ended, and records their outcomes.
    void finish() throws InterruptedException {
        applications.forEach(application -> application.judgeBeforeRelease(outcomes));
        var last = keys.release(applications.stream().map(Application::name).toList());
        for (var application : applications) {
            calls.add(new PendingCall(
                    application.name(),
                    "writes and reads again after the fault",
                    CompletableFuture.supplyAsync(
                                    () -> {
                                        Await.await(
                                                "calls succeed",
                                                RECOVERY_TIMEOUT,
                                                () -> application
                                                                .call(Call.SHORT_WRITE)
                                                                .isEmpty()
                                                        && application
                                                                .call(Call.SHORT_READ)
                                                                .isEmpty());
                                        return "";
                                    },
                                    tasks)
                            .exceptionally(Outcomes::describe)));
        }
        awaitAtMost(
                RECOVERY_TIMEOUT,
                () -> calls.stream().allMatch(call -> call.error.isDone())
                        && lateClients.stream().allMatch(client -> client.isSettled(last.busy()))
                        && applications.stream().allMatch(application -> application.isSettled(last)));
        for (var call : calls) {
            var error = call.error.getNow("no response");
            outcomes.of(call.subject).record(call.expectation, error.isEmpty(), error);
        }
        lateClients.forEach(client -> client.judge(last.busy(), outcomes));
        var holders = keys.owners(SharedKeys.HELD);
        applications.forEach(application -> application.judge(last, holders, outcomes));
    }

    private static void awaitAtMost(Duration timeout, BooleanSupplier condition) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!condition.getAsBoolean() && System.nanoTime() - deadline < 0) {
            Thread.sleep(200);
        }
    }

    @Override
    public void close() {
        tasks.shutdownNow();
    }
}
