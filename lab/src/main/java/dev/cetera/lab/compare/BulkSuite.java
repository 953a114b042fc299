package dev.cetera.lab.compare;

import dev.cetera.client.Client;
import dev.cetera.client.GetOption;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Op;
import dev.cetera.client.Txn;
import dev.cetera.client.Value;
import dev.cetera.lab.cluster.Directories;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;

/// Times an operator's commands on a large store and on its files, and the same commands on an empty store. Each
/// server has its own command line. Confined to one thread.
final class BulkSuite {
    static final int KEYS = 200_000;

    private static final int VALUE_BYTES = 500;
    private static final int TXN_PUTS = 100;

    /// `make-mirror` copies one key in so many, because it waits for each put.
    private static final int MIRRORED_SHARE = 20;

    private static final Duration TIMEOUT = Duration.ofMinutes(10);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

    private final Run run;
    private final Member member;
    private final Path directory;
    private final Program etcdctl;
    private final Program etcdutl;
    private final Map<String, Double> seconds = new LinkedHashMap<>();

    private BulkSuite(Run run) {
        this.run = run;
        this.member = run.cluster().member(0);
        this.directory = member.dataDir().resolveSibling("bulk");
        this.etcdctl = run.commandLine(run.tool("etcdctl"), member).withFlags("--command-timeout=10m");
        this.etcdutl = Program.named(run.tool("etcdutl").toString())
                .withEnvironment(run.program().environment());
    }

    static void measure(Run run) throws IOException, InterruptedException {
        // The first pass may train an AOT cache, and reads the programs from the disk.
        var _ = new BulkSuite(run).timeAll(0);
        var empty = new BulkSuite(run).timeAll(0);
        int keys = (int) run.scaled(KEYS);
        try (var client = connect(run.cluster().member(0))) {
            fill(client, keys);
        }
        var full = new BulkSuite(run).timeAll(keys);
        full.forEach((job, whole) -> run.record(job + ", s", whole));
        full.forEach((job, whole) ->
                run.record(job + ", s beyond an empty store", Math.max(0, whole - empty.getOrDefault(job, 0.0))));
    }

    private static Client connect(Member member) {
        return Client.builder().endpoints(member.endpoint()).timeout(TIMEOUT).connect();
    }

    /// Writes keys of 24 bytes in random order, each with its own random bytes as the value.
    private static void fill(Client client, int keys) {
        var random = new Random(keys);
        var numbers = new ArrayList<>(IntStream.range(0, keys).boxed().toList());
        Collections.shuffle(numbers, random);
        for (int start = 0; start < keys; start += TXN_PUTS) {
            var puts = new ArrayList<Op>();
            for (int number : numbers.subList(start, Math.min(keys, start + TXN_PUTS))) {
                var value = new byte[VALUE_BYTES];
                random.nextBytes(value);
                var key = String.format(Locale.ROOT, "/bulk/%02d/%015d", number % MIRRORED_SHARE, number);
                puts.add(Op.put(Key.of(key), Value.of(value)));
            }
            var _ = client.kv().commit(Txn.of(puts.toArray(Op[]::new)));
        }
    }

    private Map<String, Double> timeAll(int keys) throws IOException, InterruptedException {
        Files.createDirectory(directory);
        try {
            for (var format : List.of("simple", "json", "fields", "protobuf")) {
                time("get -w " + format, etcdctl.withFlags("get", "--prefix", "/bulk/", "-w", format));
            }
            time("get --keys-only", etcdctl.withFlags("get", "--prefix", "/bulk/", "--keys-only"));
            var snapshot = directory.resolve("snapshot.db").toString();
            time("snapshot save", etcdctl.withFlags("snapshot", "save", snapshot));
            timeMirror(Math.ceilDiv(keys, MIRRORED_SHARE));
            member.terminate();
            timeFiles(snapshot);
            member.start(run.program());
            return seconds;
        } finally {
            Directories.delete(directory);
        }
    }

    private void timeFiles(String snapshot) throws IOException, InterruptedException {
        var restore = etcdutl.withFlags("snapshot", "restore", snapshot, "--data-dir");
        time("snapshot status", etcdutl.withFlags("snapshot", "status", snapshot));
        time("snapshot restore --bump-revision=0", restore.withFlags(directory + "/kept", "--bump-revision=0"));
        time("snapshot restore", restore.withFlags(directory + "/default"));
        time("hashkv", etcdutl.withFlags("hashkv", member.dataDir() + "/member/snap/db"));
        time(
                "defrag",
                etcdutl.withFlags("defrag", "--data-dir", member.dataDir().toString()));
    }

    private void time(String job, Program command) throws IOException, InterruptedException {
        var log = directory.resolve("command.log");
        var builder = builder(command).redirectError(log.toFile());
        long startNanos = System.nanoTime();
        int exitCode = builder.start().waitFor();
        seconds.put(job, (System.nanoTime() - startNanos) / 1e9);
        if (exitCode != 0) {
            throw new IOException(job + " exited with code " + exitCode + ": " + Files.readString(log));
        }
    }

    private static ProcessBuilder builder(Program command) {
        var builder = new ProcessBuilder(command.command())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.DISCARD);
        builder.environment().putAll(command.environment());
        return builder;
    }

    /// Times the first copy to a new member, until the key arrives that follows all others.
    private void timeMirror(int keys) throws IOException, InterruptedException {
        var lastKey = "/bulk/00/last";
        try (var source = connect(member);
                var mirror = Member.create(directory, "mirror").start(run.program());
                var destination = connect(mirror)) {
            var _ = source.kv().put(lastKey, "");
            var command = etcdctl.withFlags("make-mirror", "--prefix", "/bulk/00/", mirror.endpoint());
            long startNanos = System.nanoTime();
            var process = builder(command).start();
            try {
                var option = GetOption.DEFAULTS.withSerializable();
                while (destination
                                .kv()
                                .get(KeyRange.of(Key.of(lastKey)), option)
                                .count()
                        == 0) {
                    if (!process.isAlive() || System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
                        throw new IOException("make-mirror has not copied its keys");
                    }
                    Thread.sleep(POLL_INTERVAL);
                }
                seconds.put("make-mirror of a twentieth", (System.nanoTime() - startNanos) / 1e9);
            } finally {
                process.destroyForcibly().waitFor();
            }
            long copied = destination
                    .kv()
                    .get(KeyRange.all(), GetOption.DEFAULTS.withCountOnly())
                    .count();
            if (copied != keys + 1) {
                throw new IOException("make-mirror has copied " + copied + " keys instead of " + (keys + 1));
            }
        }
    }
}
