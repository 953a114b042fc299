package dev.cetera.lab.interop.mixed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Runs client programs that must succeed. Each of them has its own timeout.
final class Tools {
    private Tools() {}

    /// Runs etcdctl 3.7 against `member`, and returns its output.
    static String etcdctl(Member member, String... arguments) throws IOException, InterruptedException {
        return run(etcdctlCommand(member, arguments));
    }

    /// Restores a backup with etcdutl 3.7 for one initial member of `cluster`.
    static void restore(Path backup, Cluster cluster, Member member) throws IOException, InterruptedException {
        var initialCluster = cluster.members().stream()
                .map(peer -> peer.name() + "=" + peer.peerUrl())
                .collect(Collectors.joining(","));
        run(List.of(
                ReferencePrograms.path("etcdctl-3.7", "etcdutl").toString(),
                "snapshot",
                "restore",
                backup.toString(),
                "--name=" + member.name(),
                "--data-dir=" + member.dataDir(),
                "--initial-cluster=" + initialCluster,
                "--initial-advertise-peer-urls=" + member.peerUrl()));
    }

    private static List<String> etcdctlCommand(Member member, String... arguments) {
        var command = new ArrayList<>(List.of(
                ReferencePrograms.path("etcdctl-3.7", "etcdctl").toString(),
                "--endpoints=" + member.endpoint(),
                "--command-timeout=30s",
                "--dial-timeout=30s"));
        command.addAll(List.of(arguments));
        return command;
    }

    /// Returns the command line of ceteractl for `member`. A change of release gives up after a minute.
    static List<String> ceteractlCommand(Member member, @Nullable ClusterTls tls, String... arguments) {
        var command = new ArrayList<>(List.of(
                "env",
                "CETERA_BUILD=never",
                Program.repository().resolve("bin/ceteractl").toString(),
                "--endpoints=" + member.endpoint(),
                "--command-timeout=30s",
                "--dial-timeout=30s"));
        if (tls != null) {
            command.addAll(List.of("--cacert=" + tls.caFile(), "--cert=" + tls.certificate(), "--key=" + tls.key()));
        }
        command.addAll(List.of(arguments));
        if (command.contains("upgrade") || command.contains("downgrade")) {
            command.add("--timeout=1m");
        }
        return command;
    }

    /// Returns the standard output and the standard error of `command`.
    static String run(List<String> command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try (var out = process.getInputStream()) {
            String output = new String(out.readAllBytes(), StandardCharsets.UTF_8);
            assertThat(process.waitFor())
                    .as("exit code of %s; output:%n%s", command, output)
                    .isZero();
            return output;
        }
    }
}
