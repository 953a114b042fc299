package dev.cetera.lab.failover;

import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.failover.Scenario.Tokens;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.Executors;

/// Runs a scenario on `cetera` and on etcd at the same time. Immutable.
record Comparison(Scenario scenario, List<Route> routes, Program cetera) {
    /// Runs all routes, and then those of [Verdict#routesToRepeat]. A run that breaks off gets a second attempt,
    /// because a busy machine can fail the setup.
    Verdict run(int confirmations, Path directory) throws IOException, InterruptedException, ExecutionException {
        var runs = new ArrayList<Verdict.Run>();
        var remaining = routes;
        do {
            var name = "run-" + (runs.size() + 1);
            try {
                runs.add(runOnce(remaining, directory.resolve(name)));
            } catch (ExecutionException e) {
                System.err.println("repeating an incomplete run of " + scenario + ": " + e.getCause());
                runs.add(runOnce(remaining, directory.resolve(name + "-again")));
            }
            remaining = new Verdict(runs).routesToRepeat(confirmations);
        } while (!remaining.isEmpty());
        return new Verdict(runs);
    }

    private Verdict.Run runOnce(List<Route> selected, Path directory)
            throws IOException, InterruptedException, ExecutionException {
        var baselineProxy = scenario.tokens() == Tokens.EXPIRED ? cetera : Deployment.etcd();
        var lockstep = new Lockstep();
        var ceteraSide = new Side(scenario, lockstep, lockstep::restartCetera, directory.resolve("cetera"));
        var etcdSide = new Side(scenario, lockstep, lockstep::restartEtcd, directory.resolve("etcd"));
        try (var threads = Executors.newFixedThreadPool(2)) {
            var sides = new ExecutorCompletionService<Side.Result>(threads);
            var ceteraResult = sides.submit(() -> ceteraSide.run(cetera, cetera, selected));
            var etcdResult = sides.submit(() -> etcdSide.run(Deployment.etcd(), baselineProxy, selected));
            try {
                // If one side fails, the other would wait for it.
                sides.take().get();
                return new Verdict.Run(selected, ceteraResult.get(), etcdResult.get());
            } finally {
                threads.shutdownNow();
            }
        }
    }
}
