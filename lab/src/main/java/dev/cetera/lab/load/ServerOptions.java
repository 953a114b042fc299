package dev.cetera.lab.load;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Directories;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.proxy.Conditions;
import dev.cetera.lab.proxy.Network;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// The options that select the servers to compare and the location of their data.
public final class ServerOptions {
    /// Raises the quota to 8 GiB, so that a long run of puts does not exhaust it.
    private static final String QUOTA_FLAG = "--quota-backend-bytes=8589934592";

    @Option(
            names = "--server",
            paramLabel = "PROGRAM",
            description = "Server to start: cetera, etcd, a release such as etcd-3.7, or the path of a program that"
                    + " accepts etcd's flags (default: ${DEFAULT-VALUE}).")
    private String server = "cetera";

    @Option(
            names = "--against",
            paramLabel = "PROGRAM",
            description = "A second server to compare with, for example: --against etcd-3.7.")
    private @Nullable String against;

    @Option(
            names = "--dir",
            description = "Parent of the data directories (default: the system's temporary directory). Its disk affects"
                    + " the results.")
    private Path dir = Path.of(System.getProperty("java.io.tmpdir"));

    private final Function<String, Program> programResolver;

    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec command;

    public ServerOptions() {
        this(Program::named);
    }

    /// Creates the options. `programResolver` resolves a program name from the command line.
    public ServerOptions(Function<String, Program> programResolver) {
        this.programResolver = programResolver;
    }

    /// An action on a cluster that has not been started yet.
    public interface ClusterAction {
        void run(Cluster cluster) throws IOException, InterruptedException;
    }

    /// Returns the `--server` program, followed by the `--against` program if there is one.
    ///
    /// @throws ParameterException if both options name the same program
    public List<Program> programs() {
        if (server.equals(against)) {
            throw new ParameterException(
                    Objects.requireNonNull(command).commandLine(),
                    "--against " + against + ": expected a different program from --server");
        }
        var programs = new ArrayList<>(List.of(programResolver.apply(server)));
        if (against != null) {
            programs.add(programResolver.apply(against));
        }
        return programs;
    }

    public Path dir() {
        return dir;
    }

    /// Runs `action` on a new cluster in a temporary directory, which is deleted afterwards.
    public void withNewCluster(int members, ClusterAction action) throws IOException, InterruptedException {
        Path root = Files.createTempDirectory(dir, "cetera-lab-");
        try (Cluster cluster = Cluster.of(root, members, QUOTA_FLAG)) {
            action.run(cluster);
        } finally {
            Directories.delete(root);
        }
    }

    /// Like [#withNewCluster], with mutual TLS for clients and peers.
    public void withNewTlsCluster(int members, ClusterAction action) throws IOException, InterruptedException {
        Path root = Files.createTempDirectory(dir, "cetera-lab-");
        try (Cluster cluster = Cluster.withTls(ClusterTls.generateRsa(root), root, members, QUOTA_FLAG)) {
            action.run(cluster);
        } finally {
            Directories.delete(root);
        }
    }

    /// Like [#withNewCluster], with a delay on all links to the members' advertised URLs.
    public void withNewDelayedCluster(int members, Duration roundTrip, ClusterAction action)
            throws IOException, InterruptedException {
        Path root = Files.createTempDirectory(dir, "cetera-lab-");
        try (var network = new Network();
                Cluster cluster = Cluster.withProxies(network, root, members, List.of(QUOTA_FLAG))) {
            var delayed = Conditions.HEALTHY.withDelay(roundTrip.toNanos() / 2, 0);
            for (var member : cluster.members()) {
                // No member ID is registered, so every peer counts as unknown.
                network.setBetween(Network.UNKNOWN, member.name(), delayed);
                network.setBetween(Cluster.CLIENTS, member.name(), delayed);
            }
            action.run(cluster);
        } finally {
            Directories.delete(root);
        }
    }
}
