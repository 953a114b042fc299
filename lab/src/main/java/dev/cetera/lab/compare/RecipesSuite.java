package dev.cetera.lab.compare;

import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ZooKeeperEnsemble;
import dev.cetera.lab.load.ServerOptions;
import dev.cetera.lab.recipes.ClientProcess;
import dev.cetera.lab.recipes.Job;
import dev.cetera.lab.recipes.Outcome;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.ToLongFunction;

/// Compares Cetera's client on each server with Curator on ZooKeeper. All clusters and client processes stay up
/// throughout, and the sides take turns in each round. Confined to one thread.
///
/// A rate or delay is the mean of the rounds. One round in three has Curator at ZooKeeper's leader, where it is
/// fastest, and a median would drop that round. The p99 is that of the worst round. CPU time covers all measured time,
/// so that of [Job#SUCCESSOR] includes the campaigns.
///
/// @param scale the factor for all request counts and durations
record RecipesSuite(ServerOptions servers, RecipesOptions options, int rounds, double scale, Results results) {
    static final String CURATOR = "Curator";

    private static final int COMPILE_ROUND_SECONDS = 15;
    private static final int WRITES_PER_LOCK = 5;
    private static final int LATER_WARM_UP_DIVISOR = 10;

    private record Side(String name, ClientProcess clients) {}

    void measure(List<Program> programs) throws IOException, InterruptedException {
        try (var ensemble = new ZooKeeperEnsemble(servers.dir())) {
            ensemble.start(Suite.RECIPES.members);
            try (var clients = ClientProcess.curator(ensemble)) {
                startAndMeasure(programs, List.of(new Side(CURATOR, clients)));
            }
        }
    }

    /// Puts a side for each of `programs` before those that have started, and then measures all.
    private void startAndMeasure(List<Program> programs, List<Side> started) throws IOException, InterruptedException {
        if (programs.isEmpty()) {
            measureSides(started);
            return;
        }
        var program = programs.getLast();
        servers.withNewCluster(Suite.RECIPES.members, cluster -> {
            cluster.start(Collections.nCopies(Suite.RECIPES.members, program));
            try (var clients = ClientProcess.cetera(cluster, options.clientClasses)) {
                var sides = new ArrayList<>(started);
                sides.addFirst(new Side(program.name(), clients));
                startAndMeasure(programs.subList(0, programs.size() - 1), sides);
            }
        });
    }

    private void measureSides(List<Side> sides) throws IOException {
        long writes = Math.round((double) options.compileWrites * scale);
        for (var side : sides.reversed()) {
            compile(side, Job.WRITES, writes);
            compile(side, Job.MANY, writes / WRITES_PER_LOCK);
        }
        for (var job : options.jobs()) {
            var outcomes = sides.stream().map(_ -> new ArrayList<Outcome>()).toList();
            for (int round = 0; round < rounds; round++) {
                double warmUp = options.warmUpSeconds * scale / (round == 0 ? 1 : LATER_WARM_UP_DIVISOR);
                for (int i = 0; i < sides.size(); i++) {
                    outcomes.get(i).add(run(sides.get(i), job, round, warmUp, options.seconds * scale / rounds));
                }
            }
            for (int i = 0; i < sides.size(); i++) {
                report(job, sides.get(i).name, outcomes.get(i));
            }
        }
    }

    /// Goes by a count, so that a slower side gets no less compilation. Round numbers follow the measured ones.
    private void compile(Side side, Job job, long operations) throws IOException {
        long done = 0;
        for (int round = rounds; done < operations; round++) {
            done += run(side, job, round, 0, COMPILE_ROUND_SECONDS * scale).operations();
            results.progress().println(side.name + ", " + job.title() + ": " + done + " operations to compile");
        }
    }

    private static Outcome run(Side side, Job job, int round, double warmUp, double seconds) throws IOException {
        try {
            return side.clients.run(job, round, warmUp, seconds);
        } catch (IOException e) {
            throw new IOException(Suite.RECIPES + " failed on " + side.name + ": " + e.getMessage(), e);
        }
    }

    private void report(Job job, String side, List<Outcome> outcomes) {
        var prefix = Suite.RECIPES.title + ": " + job.title() + ", ";
        var name = prefix + (job.isDelay() ? "median in ms" : "per second");
        results.figures().useMean(name);
        for (var outcome : outcomes) {
            results.addFigure(name, side, job.isDelay() ? (double) outcome.medianNanos() / 1e6 : outcome.perSecond());
        }
        long p99Nanos = outcomes.stream().mapToLong(Outcome::p99Nanos).max().orElseThrow();
        results.addFigure(prefix + "p99 in ms", side, (double) p99Nanos / 1e6);
        results.addFigure(prefix + "client's CPU of each in µs", side, microsEach(outcomes, Outcome::clientCpuNanos));
        results.addFigure(prefix + "servers' CPU of each in µs", side, microsEach(outcomes, Outcome::serversCpuNanos));
    }

    private static double microsEach(List<Outcome> outcomes, ToLongFunction<Outcome> nanos) {
        long operations = outcomes.stream().mapToLong(Outcome::operations).sum();
        return (double) outcomes.stream().mapToLong(nanos).sum() / 1e3 / (double) operations;
    }
}
