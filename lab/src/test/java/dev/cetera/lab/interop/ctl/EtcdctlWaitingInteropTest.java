package dev.cetera.lab.interop.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Processes;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.version.Product;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Which commands wait for a cluster to start, under the name `etcdctl`. The real etcdctl 3.7 is the control.
@Tag("release")
class EtcdctlWaitingInteropTest {
    private static final Map<String, String> AS_ETCDCTL = Map.of(Product.PROGRAM_VARIABLE, "etcdctl");
    private static final String TIMED_OUT = "context deadline exceeded";

    /// `NAME` differs between the two programs, so that the commands are independent.
    private static final List<String> WAITING = List.of(
            "user add NAME:secret",
            "user add NAME-login:secret --user=u:p --dial-timeout=0s",
            "user delete absent",
            "user get absent",
            "user list",
            "user grant-role absent absent",
            "user revoke-role absent absent",
            "role add NAME",
            "role delete absent",
            "role get absent",
            "role list",
            "role grant-permission absent read a",
            "role revoke-permission absent a",
            "lease list",
            "lease timetolive 1",
            "lease keep-alive --once 1",
            "lease keep-alive 1 --dial-timeout=10m",
            "snapshot save NAME.db");

    private static final List<String> LIMITED =
            List.of("get a", "auth status", "member list", "lease grant 5", "user list --user=u:p");

    private record Outcome(int code, boolean timedOut) {}

    private record Pair(Future<Outcome> real, Future<Outcome> ours) {}

    private static Future<Outcome> start(Callable<Outcome> command) {
        var task = new FutureTask<>(command);
        Thread.ofPlatform().daemon().start(task);
        return task;
    }

    private static Future<Outcome> startOurs(Map<String, String> environment, String line) {
        return start(() -> {
            var result = Ceteractl.run(environment, List.of(), line);
            return new Outcome(result.code(), result.err().contains(TIMED_OUT));
        });
    }

    private static Map<String, Pair> startBoth(Processes processes, Path dir, List<String> commands, String flags)
            throws Exception {
        var etcdctl =
                Program.named(ReferencePrograms.path("etcdctl-3.7", "etcdctl").toString());
        var pairs = new LinkedHashMap<String, Pair>();
        for (var command : commands) {
            var line = command + flags;
            var process = processes.start(
                    command,
                    etcdctl.withFlags(line.replace("NAME", dir + "/real").split(" ", -1)));
            var log = dir.resolve(command + ".log");
            var real = start(
                    () -> new Outcome(process.waitFor(), Files.readString(log).contains(TIMED_OUT)));
            pairs.put(command, new Pair(real, startOurs(AS_ETCDCTL, line.replace("NAME", dir + "/ours"))));
        }
        return pairs;
    }

    private static Outcome outcome(Future<Outcome> command) throws Exception {
        return command.get(Cluster.WAIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    private static void assertSameOutcomes(Map<String, Pair> pairs, boolean timedOut) throws Exception {
        for (var pair : pairs.entrySet()) {
            var real = outcome(pair.getValue().real());
            assertThat(real.timedOut()).as(pair.getKey()).isEqualTo(timedOut);
            assertThat(outcome(pair.getValue().ours())).as(pair.getKey()).isEqualTo(real);
        }
    }

    @Test
    void commandsWaitForAQuorumWhereEtcdctlDoes(@TempDir Path dir) throws Exception {
        try (var cluster = Cluster.of(dir, 2);
                var processes = new Processes(dir)) {
            cluster.member(1).releasePorts();
            cluster.member(0).launch(Program.etcd("3.7"));
            var flags = " --endpoints=" + cluster.member(0).endpoint();
            var waiting = startBoth(processes, dir, WAITING, flags);
            var limited = startBoth(processes, dir, LIMITED, flags);
            var withVariable = Map.of(Product.PROGRAM_VARIABLE, "etcdctl", "ETCDCTL_COMMAND_TIMEOUT", "1s");
            for (var command : List.of(
                    startOurs(Map.of(), "user list" + flags),
                    startOurs(withVariable, "user list" + flags),
                    // Outlasts the default timeout of the commands that started before it.
                    startOurs(AS_ETCDCTL, "user list --command-timeout=7s" + flags))) {
                assertThat(outcome(command)).isEqualTo(new Outcome(1, true));
            }
            assertSameOutcomes(limited, true);
            assertThat(waiting).allSatisfy((command, pair) -> {
                assertThat(pair.real()).as("real " + command).isNotDone();
                assertThat(pair.ours()).as(command).isNotDone();
            });

            cluster.member(1).launch(Program.etcd("3.7"));
            assertSameOutcomes(waiting, false);
        }
    }
}
