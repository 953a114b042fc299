package dev.cetera.lab.load;

import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.stats.Figures;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.function.ObjDoubleConsumer;

/// Measures what the scans of a comparison of hashes cost the clients of a follower. A cluster has one follower of each
/// program, and a leader of the last. Confined to one thread.
final class HashPauses {
    private static final int ROUNDS = 3;

    private final Dataset dataset;
    private final double minSeconds;
    private final double warmUpSeconds;
    private final Figures figures;

    HashPauses(Dataset dataset, double minSeconds, double warmUpSeconds, Figures figures) {
        this.dataset = dataset;
        this.minSeconds = minSeconds;
        this.warmUpSeconds = warmUpSeconds;
        this.figures = figures;
    }

    void measure(Cluster cluster, List<Program> programs) throws IOException, InterruptedException {
        cluster.start(List.of(programs.getFirst(), programs.getLast(), programs.getLast()));
        var leader = cluster.member(2);
        cluster.moveLeader(leader);
        try (var connections = new Connections(List.of(leader.endpoint()), 1)) {
            new Fill(dataset, dataset.settings().keys(), connections.channel(0)).run(4, _ -> {});
        }
        cluster.members().forEach(member -> member.awaitHealthy(Cluster.WAIT_TIMEOUT));
        for (int i = 0; i < programs.size(); i++) {
            cluster.moveLeader(leader);
            var member = cluster.member(i);
            var other = cluster.member(1 - i);
            var server = programs.get(i).name();
            figures.add("backend, MB", server, Files.size(member.dataDir().resolve("member/snap/db")) / 1e6);
            try (var probes = new Probes(List.of(member.endpoint()), dataset, dataset::randomGet)) {
                Stopwatch.sleep(warmUpSeconds);
                for (int round = 0; round < ROUNDS; round++) {
                    measureDuring("no scan", server, probes, member, List.of());
                    measureDuring("it scans", server, probes, member, List.of(member));
                    measureDuring("the other follower scans", server, probes, member, List.of(other));
                }
            }
        }
    }

    /// Measures the clients and the CPU time of `probed` while the members in `scanning` hash their keys.
    private void measureDuring(String title, String server, Probes probes, Member probed, List<Member> scanning)
            throws IOException, InterruptedException {
        ObjDoubleConsumer<String> cost = (name, value) -> figures.add(title + ": " + name, server, value);
        var _ = probes.takeSample();
        long cpuNanos = ProcessFigures.of(probed.pid()).cpuNanos();
        long startNanos = System.nanoTime();
        for (var member : scanning) {
            try (var connections = new Connections(List.of(member.endpoint()), 1)) {
                var _ = MaintenanceGrpc.newBlockingStub(connections.channel(0))
                        .hashKV(HashKVRequest.getDefaultInstance());
                cost.accept("duration, s", (System.nanoTime() - startNanos) / 1e9);
            }
        }
        // Also wait for the responses to requests scheduled near the end.
        Stopwatch.sleep(Math.max(1, minSeconds - (System.nanoTime() - startNanos) / 1e9));
        var sample = probes.takeSample();
        cost.accept("CPU, s", (ProcessFigures.of(probed.pid()).cpuNanos() - cpuNanos) / 1e9);
        Pauses.addLatencies("put", sample.puts(), cost);
        Pauses.addLatencies("get", sample.gets(), cost);
        cost.accept("failed requests", (double)
                sample.errors().values().stream().mapToLong(Long::longValue).sum());
    }
}
