package dev.cetera.lab.failover;

import dev.cetera.lab.cluster.Directories;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.load.ServerOptions;
import dev.cetera.lab.stats.Figures;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// The `bin/lab failover` command. Confined to the main thread.
@Command(
        name = "failover",
        subcommands = CheckCommand.class,
        sortOptions = false,
        description = "Measures what etcd's Go client notices when one of three members fails. Needs root and strace.",
        mixinStandardHelpOptions = true)
public final class FailoverCommand implements Callable<Integer> {
    @Mixin
    private ServerOptions servers = new ServerOptions();

    @Option(
            names = "--faults",
            split = ",",
            description = "Of: ${COMPLETION-CANDIDATES} (default: the first ten, and the last).")
    private MemberFault[] faults = Stream.concat(
                    EnumSet.range(MemberFault.LEADER_KILLED, MemberFault.LEADER_DISK_SLOW).stream(),
                    Stream.of(MemberFault.LEADER_KILLED_ON_SLOW_DISKS))
            .toArray(MemberFault[]::new);

    @Option(names = "--runs", description = "Runs of each fault (default: ${DEFAULT-VALUE}).")
    private int runs = 3;

    @Option(names = "--seconds", description = "Length of a run (default: ${DEFAULT-VALUE}).")
    private int seconds = 12;

    @Option(
            names = "--peers",
            paramLabel = "PROGRAM",
            split = ",",
            description = "One or two members run these programs instead, for a mixed cluster.")
    private List<String> peers = new ArrayList<>();

    @Option(names = "--release", description = "Cetera's initial release (default: ${DEFAULT-VALUE}).")
    private String release = "latest";

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (runs < 1 || seconds < 2 || peers.size() > 2) {
            System.err.println("expected at least 1 run of 2 seconds, and at most 2 peers");
            return 2;
        }
        var figures = new Figures(servers.programs().stream().map(Program::name).toList());
        for (var program : servers.programs()) {
            measure(program, figures);
        }
        System.out.print(figures.table());
        return 0;
    }

    private void measure(Program server, Figures figures) throws IOException, InterruptedException {
        var programs = new ArrayList<>(List.of(server, server, server).subList(peers.size(), 3));
        peers.forEach(name -> programs.add(Program.named(name)));
        programs.replaceAll(program -> program.withEnvironment(Map.of("ETCD_INITIAL_CLUSTER_RELEASE", release)));
        var root = Files.createTempDirectory(servers.dir(), "cetera-lab-");
        try (var cluster = new FailoverCluster(root)) {
            var _ = cluster.start(programs);
            for (int run = 0; run < runs; run++) {
                for (var fault : faults) {
                    Thread.sleep(2000); // for the peers of a healed member to reconnect
                    var label = server.name() + ": " + fault + " ("
                            + cluster.victimOf(fault).program().name() + ")";
                    var result = cluster.measure(fault, seconds);
                    System.err.println(label + ": " + result);
                    result.forEach(
                            (name, value) -> figures.add(fault + ": " + name, server.name(), value.doubleValue()));
                }
            }
        }
        Directories.delete(root);
    }
}
