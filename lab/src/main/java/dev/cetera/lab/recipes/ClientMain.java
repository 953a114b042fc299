package dev.cetera.lab.recipes;

import dev.cetera.lab.load.ProcessFigures;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// The program of a [ClientProcess]. The arguments are the library, the endpoints and the servers' process IDs. For
/// each line `JOB ROUND WARM_UP_SECONDS SECONDS` of its input, it prints an [Outcome]. Confined to the main thread.
final class ClientMain {
    static final String CETERA = "cetera";
    static final String CURATOR = "curator";

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Round.Connector connector;
    private final List<Long> serverPids;

    private ClientMain(String library, List<String> endpoints, List<Long> serverPids) {
        this.connector = library.equals(CETERA)
                ? _ -> CeteraConnection.open(endpoints)
                : server -> CuratorConnection.open(endpoints.get(server % endpoints.size()));
        this.serverPids = serverPids;
    }

    static void main(String[] arguments) throws Exception {
        // The other threads would keep the JVM alive after a failure.
        Thread.currentThread().setUncaughtExceptionHandler((_, e) -> {
            e.printStackTrace();
            System.exit(1);
        });
        var clients = new ClientMain(
                arguments[0],
                List.of(arguments[1].split(",", -1)),
                Stream.of(arguments[2].split(",", -1)).map(Long::valueOf).toList());
        for (var line = IO.readln(); line != null; line = IO.readln()) {
            var words = line.split(" ", -1);
            var outcome = clients.measure(
                    Job.valueOf(words[0]),
                    Integer.parseInt(words[1]),
                    Double.parseDouble(words[2]),
                    Double.parseDouble(words[3]));
            IO.println(outcome.toLine());
        }
        System.exit(0);
    }

    private Outcome measure(Job job, int number, double warmUpSeconds, double seconds) throws Exception {
        var round = new Round(job, number, connector, threads);
        var operations = round.prepare();
        repeat(operations, warmUpSeconds);
        long clientBefore = clientCpuNanos();
        long serversBefore = serversCpuNanos();
        long start = System.nanoTime();
        var delays = repeat(operations, seconds);
        var outcome = new Outcome(
                delays.length,
                System.nanoTime() - start,
                delays[delays.length / 2],
                delays[(int) (delays.length * 0.99)],
                clientCpuNanos() - clientBefore,
                serversCpuNanos() - serversBefore);
        round.finish();
        return outcome;
    }

    /// Repeats each operation on a thread of its own, at least once. Returns the sorted delays.
    private long[] repeat(List<Round.Operation> operations, double seconds) throws Exception {
        long deadline = System.nanoTime() + (long) (seconds * 1e9);
        List<Future<LongStream>> workers = operations.stream()
                .map(operation -> threads.submit(() -> repeatUntil(operation, deadline)))
                .toList();
        var delays = LongStream.builder();
        for (var worker : workers) {
            worker.get((long) seconds + Connection.TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                    .forEach(delays);
        }
        return delays.build().sorted().toArray();
    }

    private static LongStream repeatUntil(Round.Operation operation, long deadline) throws Exception {
        var delays = LongStream.builder();
        do {
            delays.add(operation.run());
        } while (deadline - System.nanoTime() > 0);
        return delays.build();
    }

    private static long clientCpuNanos() throws IOException {
        return ProcessFigures.ofAll(List.of(ProcessHandle.current().pid())).cpuNanos();
    }

    private long serversCpuNanos() throws IOException {
        return ProcessFigures.ofAll(serverPids).cpuNanos();
    }
}
