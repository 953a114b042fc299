package dev.cetera.lab.load;

import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.load.MixOptions.Kind;
import dev.cetera.lab.stats.Figures;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/// `bin/lab pauses --mix`, which checks that no client harms another. It runs [MixLoads] beside a [WellBehavedClient]
/// at the leader of three members, whose heaps are sized for a container of 1 GiB.
///
/// With the default options, the loads are:
///
/// - `readers`: 12,000 connections list 300 KB and do not read.
/// - `steady`: 300 connections list 2 MB, each at 100 KB/s.
/// - `stalled`: one client does not read its list of 20 MB, while another overwrites a key and compacts.
/// - `proxy`: one client lists 6 MB repeatedly through the gRPC proxy.
/// - `watch`: one client deletes 40,000 watched keys and compacts.
/// - `scans`: eight clients list a million keys, and abandon every second list.
/// - `revoke`: one client revokes a lease with 1.2 million keys.
/// - `all`: all of the above at once.
/// - `delete`: one client deletes 5 million keys.
///
/// The command fails unless these goals hold:
///
/// - The client keeps its locks and its watch, no member ends, and no alarm is raised.
/// - Beside `readers`, `steady`, `stalled`, `proxy` and `scans` it gets no error. Its p99 is at most 1 s beside
///   `readers`, and 100 ms beside the others.
/// - No member's unreclaimable memory reaches 900 MiB. It is sampled about once a second, and includes the buffers of
///   accepted sockets, which the command reads with `ss`.
///
/// Confined to one thread.
final class Mix {
    private static final int MEMBERS = 3;
    private static final long MAX_MEMORY_MIB = 900;
    private static final int MAX_P99_MILLIS = 100;

    /// The goal beside `readers`, whose thousands of connections occupy the event loops while they open and close.
    private static final int MAX_P99_BESIDE_READERS_MILLIS = 1000;

    private static final int SOAK_REPORTS = 30;

    /// A member is killed above this, so that it does not exhaust the machine.
    private static final long KILL_BYTES = 6L << 30;

    private final MixOptions options;
    private final ServerOptions serverOptions;
    private final double seconds;
    private final double warmUpSeconds;
    private final PrintWriter out;
    private final PrintStream progress = System.err;
    private final List<Program> programs;
    private final Figures figures;

    private boolean goalsHold = true;

    Mix(MixOptions options, ServerOptions serverOptions, double seconds, double warmUpSeconds, PrintWriter out) {
        this.options = options;
        this.serverOptions = serverOptions;
        this.seconds = seconds;
        this.warmUpSeconds = warmUpSeconds;
        this.out = out;
        this.programs = serverOptions.programs();
        this.figures = new Figures(programs.stream().map(Program::name).toList());
    }

    /// Prints each missed goal and then the figures. Returns whether the first program met all goals.
    boolean run() throws IOException, InterruptedException {
        try {
            for (var program : programs) {
                serverOptions.withNewCluster(MEMBERS, cluster -> {
                    for (var kind : options.loads) {
                        new LoadRun(program, cluster, kind).measure();
                    }
                });
            }
        } finally {
            out.print(figures.table());
            out.flush();
        }
        return goalsHold;
    }

    private void missed(Program program, Kind kind, String goal) {
        goalsHold &= !program.equals(programs.getFirst());
        out.printf("MISSED by %s: %s: %s%n", program.name(), kind, goal).flush();
    }

    /// One load on one cluster. The load's threads share only the concurrent collections and `stopped`.
    private final class LoadRun {
        private final Program program;
        private final Cluster cluster;
        private final Kind kind;
        private final Map<String, Long> rounds = new ConcurrentSkipListMap<>();
        private final Map<String, Long> refusals = new ConcurrentSkipListMap<>();
        private final Set<String> misses = ConcurrentHashMap.newKeySet();
        private volatile boolean stopped;

        LoadRun(Program program, Cluster cluster, Kind kind) {
            this.program = program;
            this.cluster = cluster;
            this.kind = kind;
        }

        void measure() throws IOException, InterruptedException {
            startMembers();
            var leader = cluster.leader();
            var endpoints = Stream.concat(Stream.of(leader), cluster.membersExcept(leader).stream())
                    .map(Member::endpoint)
                    .toList();
            try (var loads = new MixLoads(options, leader, () -> stopped);
                    var client = new WellBehavedClient(endpoints)) {
                progress.println(program.name() + ": writes the keys of " + kind);
                for (var part : kind.parts()) {
                    loads.prepare(part);
                }
                cluster.members().forEach(member -> member.awaitHealthy(Cluster.WAIT_TIMEOUT));
                progress.println(program.name() + ": " + kind);
                client.start();
                long start = System.nanoTime();
                var peak = runLoads(loads);
                add("duration, s", (System.nanoTime() - start) / 1e9);
                judge(client.finish());
                judge(peak);
            }
            misses.forEach(goal -> missed(program, kind, goal));
        }

        /// Returns a program that sizes its heap as in a container of 1 GiB. Go etcd ignores the variable.
        private static Program withContainerMemory(Program program) {
            var variable = "CETERA_JAVA_OPTS";
            var inherited = Objects.requireNonNullElse(System.getenv(variable), "");
            return program.withEnvironment(
                    Map.of(variable, program.environment().getOrDefault(variable, inherited) + " -XX:MaxRAM=1g"));
        }

        /// Starts all members for the first load, and later those that have ended.
        private void startMembers() throws IOException, InterruptedException {
            var down = cluster.members().stream()
                    .filter(member -> !member.isAlive())
                    .toList();
            for (var member : down) {
                member.launch(withContainerMemory(program), "--quota-backend-bytes=" + ((long) options.quotaMib << 20));
            }
            if (!down.isEmpty()) {
                down.forEach(member -> member.awaitHealthy(Cluster.WAIT_TIMEOUT));
                warmUp();
            }
        }

        private void warmUp() throws InterruptedException {
            try (var client = new WellBehavedClient(List.of(cluster.leader().endpoint()))) {
                client.start();
                Stopwatch.sleep(warmUpSeconds);
            }
        }

        /// Runs the loads for the selected time, and until a deletion has ended. Returns the peak of the
        /// resources.
        private MemberResources runLoads(MixLoads loads) throws IOException, InterruptedException {
            var threads = new ArrayList<Thread>();
            var singleRounds = new ArrayList<Thread>();
            for (var part : kind.parts()) {
                boolean once = !options.soak && (part == Kind.REVOKE || part == Kind.DELETE);
                for (int i = 0; i < (part == Kind.SCANS ? MixLoads.SCANNERS : 1); i++) {
                    (once ? singleRounds : threads).add(start(part.toString(), once, () -> loads.runRound(part)));
                }
            }
            if (options.soak) {
                threads.add(start("compaction", false, () -> {
                    loads.compact();
                    Stopwatch.sleep(Math.min(10, seconds));
                }));
            }
            var peak = MemberResources.NONE;
            var intervalPeak = MemberResources.NONE;
            long start = System.nanoTime();
            int reports = 0;
            try {
                while (!stopped || threads.stream().anyMatch(Thread::isAlive)) {
                    Stopwatch.sleep(1);
                    intervalPeak = intervalPeak.max(sample());
                    peak = peak.max(intervalPeak);
                    double elapsed = (System.nanoTime() - start) / 1e9;
                    if (options.soak && !stopped && elapsed >= seconds * (reports + 1) / SOAK_REPORTS) {
                        out.printf("%s until %d s: %s%n", program.name(), (long) elapsed, intervalPeak.figures())
                                .flush();
                        intervalPeak = MemberResources.NONE;
                        reports++;
                    }
                    stopped = cluster.running().size() < MEMBERS
                            || (elapsed >= seconds && singleRounds.stream().noneMatch(Thread::isAlive));
                }
            } finally {
                stopped = true;
            }
            return peak;
        }

        private Thread start(String name, boolean once, Stopwatch.Step round) {
            rounds.putIfAbsent(name, 0L);
            return Thread.ofPlatform().name(name).daemon().start(() -> {
                do {
                    try {
                        round.run();
                        rounds.merge(name, 1L, Long::sum);
                    } catch (IOException | StatusRuntimeException e) {
                        refusals.merge(name + ": " + e.getMessage(), 1L, Long::sum);
                        LockSupport.parkNanos(100_000_000);
                    } catch (InterruptedException | RuntimeException e) {
                        misses.add("the load " + name + " failed: " + e.getMessage());
                        return;
                    }
                } while (!once && !stopped);
            });
        }

        private MemberResources sample() throws IOException, InterruptedException {
            var highest = MemberResources.NONE;
            for (var member : cluster.members()) {
                var resources = MemberResources.of(member);
                if (resources.memoryBytes() > KILL_BYTES) {
                    misses.add(member.name() + " was killed above " + (KILL_BYTES >> 30) + " GiB");
                    member.kill();
                }
                highest = highest.max(resources);
            }
            return highest;
        }

        private void judge(WellBehavedClient.Outcome client) {
            double p99 = client.latencyNanos().getValueAtPercentile(99) / 1e6;
            add("p99, ms", p99);
            add(
                    "errors",
                    client.errors().values().stream()
                            .mapToDouble(Long::doubleValue)
                            .sum());
            add("longest time without a renewal, s", client.renewalGapSeconds());
            progress.println(
                    "  rounds " + rounds + ", refused " + refusals + ", the client's errors " + client.errors());
            misses.addAll(client.losses());
            if (!refusals.isEmpty() && kind != Kind.ALL) {
                misses.add("the load was refused: " + refusals);
            } else if (rounds.getOrDefault(Kind.REVOKE.toString(), 1L) == 0) {
                misses.add("the revocation was refused");
            }
            if (kind.hasLargeEntries()) {
                return;
            }
            if (!client.errors().isEmpty()) {
                misses.add("errors " + client.errors());
            }
            int maxP99Millis = kind == Kind.READERS ? MAX_P99_BESIDE_READERS_MILLIS : MAX_P99_MILLIS;
            if (p99 > maxP99Millis) {
                misses.add("p99 above " + maxP99Millis + " ms");
            }
        }

        private void judge(MemberResources peak) {
            peak.figures().forEach((name, value) -> add("peak " + name, value.doubleValue()));
            if (peak.memoryBytes() >> 20 >= MAX_MEMORY_MIB) {
                misses.add("memory above " + MAX_MEMORY_MIB + " MiB");
            }
            for (var member : cluster.members()) {
                if (!member.isAlive()) {
                    misses.add(member.name() + " ended");
                    progress.println(member.logTail());
                } else if (cluster.running().size() == MEMBERS) {
                    cluster.eventually(member.name() + " lists the alarms", () -> {
                        var response = cluster.connection(member)
                                .maintenance(Cluster.WAIT_TIMEOUT)
                                .alarm(AlarmRequest.getDefaultInstance());
                        response.getAlarmsList().forEach(alarm -> misses.add("alarm " + alarm.getAlarm()));
                        return true;
                    });
                }
            }
        }

        private void add(String name, double value) {
            figures.add(kind + ": " + name, program.name(), value);
        }
    }
}
