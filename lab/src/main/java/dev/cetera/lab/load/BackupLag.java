package dev.cetera.lab.load;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.ctl.backup.store.ObjectStore;
import dev.cetera.lab.cluster.AgeKeyFile;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Directories;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Minio;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.RawConnection;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.LoopbackPorts;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// The `bin/lab backup` command. It measures the lag externally, as the age of the oldest acknowledged put that the
/// recorder does not yet report as durable. One thread sends the puts, and the main thread samples.
@Command(
        name = "backup",
        sortOptions = false,
        usageHelpWidth = 110,
        description = "Measures the lag and memory of `ceteractl backup run` under puts, then verifies and restores.",
        mixinStandardHelpOptions = true)
public final class BackupLag implements Callable<Integer> {
    private static final int MAX_IN_FLIGHT = 512;
    private static final int VALUE_BYTES = 256;
    private static final long SAMPLE_MILLIS = 50;
    private static final long COMPACTION_SECONDS = 15;

    @Spec
    private @Nullable CommandSpec spec;

    @Option(names = "--server", description = "cetera, etcd or a release such as etcd-3.7 (default: ${DEFAULT-VALUE}).")
    private String server = "cetera";

    @Option(names = "--rate", description = "Puts a second (default: ${DEFAULT-VALUE}).")
    private int rate = 5000;

    @Option(names = "--seconds", description = "Duration of the load (default: ${DEFAULT-VALUE}).")
    private int seconds = 60;

    @Option(names = "--keys", description = "Distinct keys (default: ${DEFAULT-VALUE}).")
    private int keys = 100_000;

    @Option(names = "--heap", description = "Maximum heap of ceteractl (default: ${DEFAULT-VALUE}).")
    private String heap = "64m";

    @Option(names = "--s3", description = "Records into a local MinIO, encrypted, instead of a directory.")
    private boolean s3;

    private String backup = "backups";
    private final Map<String, String> environment = new HashMap<>();

    /// The response times, by revision, of the puts not yet known to be in the backup.
    private final ConcurrentSkipListMap<Long, Long> ackNanosByRevision = new ConcurrentSkipListMap<>();

    private final AtomicLong puts = new AtomicLong();

    @Override
    public Integer call() throws Exception {
        var command = Objects.requireNonNull(spec).commandLine();
        if (Math.min(rate, Math.min(seconds, keys)) < 1) {
            throw new ParameterException(command, "--rate, --seconds and --keys must be at least 1");
        }
        var out = command.getOut();
        var root = Files.createTempDirectory("cetera-lab-");
        try (var member = Member.create(root, "member");
                var minio = new Minio(root)) {
            var encryptFlags = new ArrayList<String>();
            var decryptFlags = new ArrayList<String>();
            if (s3) {
                var key = AgeKeyFile.create(root.resolve("key.txt"));
                environment.putAll(minio.start().environment());
                backup = Minio.BUCKET;
                encryptFlags.addAll(List.of("--encrypt-to=" + key.recipient(), "--spool-dir=spool"));
                decryptFlags.add("--identity=" + key.file());
            }
            long revision = record(out, root, member.start(Program.named(server)), encryptFlags);
            member.kill();
            if (s3) {
                try (var store = ObjectStore.forLocation(backup, environment)) {
                    out.println("log objects: " + store.list("log-", "").size());
                }
            }
            timeCommand(out, root, decryptFlags, "verify", "--from=" + backup);
            timeCommand(out, root, decryptFlags, "restore", "--from=" + backup, "--to-revision=" + revision);
        }
        Directories.delete(root);
        return 0;
    }

    /// Runs the backup under load, prints the measurements and returns the last recorded revision.
    private long record(PrintWriter out, Path root, Member member, List<String> flags) throws Exception {
        String address;
        try (var reservedPort = LoopbackPorts.reserve()) {
            address = "127.0.0.1:" + reservedPort.getLocalPort();
        }
        var recorder = ceteractl(
                root,
                flags,
                "run",
                "--to=" + backup,
                "--endpoints=" + member.endpoint(),
                "--listen-metrics=" + address,
                "--snapshot-interval=25s");
        try (var connection = new RawConnection(member)) {
            Await.await(
                    "the first snapshot; see " + root,
                    Cluster.WAIT_TIMEOUT,
                    () -> metric(address, "last_snapshot_timestamp_seconds") > 0);
            long cpuBefore = ProcessFigures.of(recorder.pid()).cpuNanos();
            var load = new FutureTask<>(() -> put(connection));
            Thread.ofPlatform().daemon().start(load);
            var lags = sample(address, connection, load);
            double elapsed = load.get();
            var figures = ProcessFigures.of(recorder.pid());
            out.printf(
                    Locale.ROOT,
                    "%s: %.0f puts/s for %.0f s; load average %s%n"
                            + "lag: median %d ms, p99 %d ms, longest %d ms; %.0f gaps%n"
                            + "run: peak resident %d MiB with a heap of %s; %.0f%% of a processor%n",
                    server,
                    puts.get() / elapsed,
                    elapsed,
                    Files.readString(Path.of("/proc/loadavg")).split(" ", -1)[0],
                    lags.get(lags.size() / 2),
                    lags.get(lags.size() * 99 / 100),
                    lags.getLast(),
                    metric(address, "gaps_total"),
                    figures.peakBytes() >> 20,
                    heap,
                    (figures.cpuNanos() - cpuBefore) / elapsed / 1e7);
            out.flush();
            return (long) metric(address, "revision");
        } finally {
            recorder.destroy();
            recorder.waitFor();
        }
    }

    /// Samples until the backup has all puts, and compacts meanwhile. Returns the lags in milliseconds, sorted.
    private List<Long> sample(String address, RawConnection connection, FutureTask<?> load) throws Exception {
        var lags = new ArrayList<Long>();
        long compactedAt = System.nanoTime();
        long nextCompaction = 0;
        while (!load.isDone() || !ackNanosByRevision.isEmpty()) {
            long durableRevision = (long) metric(address, "revision");
            ackNanosByRevision.headMap(durableRevision, true).clear();
            var oldest = ackNanosByRevision.firstEntry();
            lags.add(oldest == null ? 0 : TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - oldest.getValue()));
            if (System.nanoTime() - compactedAt > TimeUnit.SECONDS.toNanos(COMPACTION_SECONDS)) {
                if (nextCompaction > 0) {
                    var _ = connection
                            .kv(Cluster.WAIT_TIMEOUT)
                            .compact(CompactionRequest.newBuilder()
                                    .setRevision(nextCompaction)
                                    .build());
                }
                nextCompaction = durableRevision;
                compactedAt = System.nanoTime();
            }
            Thread.sleep(SAMPLE_MILLIS);
        }
        return lags.stream().sorted().toList();
    }

    /// Sends puts with random values at the target rate, or as fast as the member allows. Returns the elapsed seconds.
    private double put(RawConnection connection) throws InterruptedException {
        var stub = KVGrpc.newStub(connection.channel());
        var permits = new Semaphore(MAX_IN_FLIGHT);
        var random = new Random(1);
        var value = new byte[VALUE_BYTES];
        var observer = new StreamObserver<PutResponse>() {
            @Override
            public void onNext(PutResponse response) {
                ackNanosByRevision.put(response.getHeader().getRevision(), System.nanoTime());
                puts.incrementAndGet();
            }

            @Override
            public void onError(Throwable error) {
                permits.release(); // shows as a lower rate
            }

            @Override
            public void onCompleted() {
                permits.release();
            }
        };
        long start = System.nanoTime();
        for (long i = 0; System.nanoTime() - start < TimeUnit.SECONDS.toNanos(seconds); i++) {
            LockSupport.parkNanos(start + TimeUnit.SECONDS.toNanos(i) / rate - System.nanoTime());
            permits.acquire();
            random.nextBytes(value);
            var key = ByteString.copyFromUtf8("key/" + i % keys);
            stub.put(
                    PutRequest.newBuilder()
                            .setKey(key)
                            .setValue(ByteString.copyFrom(value))
                            .build(),
                    observer);
        }
        permits.acquire(MAX_IN_FLIGHT);
        return (System.nanoTime() - start) / 1e9;
    }

    private static double metric(String address, String name) throws IOException {
        try (var in = URI.create("http://" + address + "/metrics").toURL().openStream()) {
            var line = Pattern.compile("(?m)^cetera_backup_" + name + " (\\S+)$")
                    .matcher(new String(in.readAllBytes(), StandardCharsets.UTF_8));
            if (!line.find()) {
                throw new IOException("no metric " + name);
            }
            return Double.parseDouble(line.group(1));
        }
    }

    private void timeCommand(PrintWriter out, Path root, List<String> flags, String... arguments)
            throws IOException, InterruptedException {
        long start = System.nanoTime();
        int exitCode = ceteractl(root, flags, arguments).waitFor();
        var output = Files.readString(root.resolve(arguments[0] + ".log"));
        if (exitCode != 0) {
            throw new IOException(arguments[0] + " failed in " + root + ": " + output);
        }
        var result = output.lines()
                .filter(line -> line.matches("(chain|Restored) .*"))
                .toList();
        out.printf(
                Locale.ROOT,
                "%s: %.1f s; %s%n",
                arguments[0],
                (System.nanoTime() - start) / 1e9,
                String.join(" ", result));
        out.flush();
    }

    private Process ceteractl(Path root, List<String> flags, String... arguments) throws IOException {
        var command = new ArrayList<>(
                List.of(Program.repository().resolve("bin/ceteractl").toString(), "backup"));
        command.addAll(List.of(arguments));
        command.addAll(flags);
        var builder = new ProcessBuilder(command)
                .directory(root.toFile())
                .redirectErrorStream(true)
                .redirectOutput(root.resolve(arguments[0] + ".log").toFile());
        builder.environment().putAll(Program.asShipped().environment());
        builder.environment().putAll(environment);
        builder.environment().put("CETERA_JAVA_OPTS", "-Xmx" + heap);
        return builder.start();
    }
}
