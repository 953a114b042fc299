package dev.cetera.lab.interop.autopilot;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Namespaces;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Partitions real processes with `--autopilot` in the middle of membership changes. Each change must end without a
/// command once the network is whole. Member `mN` runs on host N of [Namespaces].
@Tag("interop")
@Tag("release")
class AutopilotPartitionInteropTest {
    private static final List<Integer> ALL_HOSTS = List.of(1, 2, 3);

    @RegisterExtension
    final TestScope scope = new TestScope();

    private final Map<Integer, Process> processes = new HashMap<>();
    private final List<String> acknowledgedKeys = new ArrayList<>();
    private Namespaces network;

    @BeforeEach
    void createNetwork() throws Exception {
        network = scope.closing(new Namespaces(ALL_HOSTS.size()));
    }

    @Test
    void joinReplacementAndLeaveCompleteAfterAPartitionHeals() throws Exception {
        start(1, "m1");
        start(2, "m2");
        awaitVoters(List.of(1, 2));

        partitionDuringJoin();
        partitionDuringReplacement();
        partitionDuringLeave();
    }

    private void partitionDuringJoin() throws Exception {
        start(3, "m3");
        await("m3 is added", () -> logs(1, 2).contains("because m3 at " + peerUrl(3) + " asked to join"));
        network.isolate(3);
        await("m3 is unreachable", () -> ctl(1, "cluster", "status").contains("unreachable"));
        put(1);

        network.connect(3);
        awaitVoters(ALL_HOSTS);
    }

    /// Isolates the leader between the removal and the end of the replacement, when the quorum depends on it.
    private void partitionDuringReplacement() throws Exception {
        int leader = leader();
        int wipedHost = leader % 3 + 1;
        int otherHost = wipedHost % 3 + 1;
        var formerId = memberId(status(wipedHost));
        process(wipedHost).destroyForcibly().waitFor();
        start(wipedHost, "empty");
        await("the former member is removed", () -> logs(leader, otherHost).contains("autopilot is removing member"));
        network.isolate(leader);
        await("the leader steps down", () -> !status(leader).has("leader"));

        network.connect(leader);
        awaitVoters(ALL_HOSTS);
        assertThat(memberId(status(wipedHost))).isNotEqualTo(formerId);
    }

    /// The leaving member is the leader, and misses both the election and its removal.
    private void partitionDuringLeave() throws Exception {
        int leavingHost = leader();
        var remainingHosts =
                ALL_HOSTS.stream().filter(host -> host != leavingHost).toList();
        network.isolate(leavingHost);
        put(remainingHosts.getFirst());
        assertThat(ctl(remainingHosts.getFirst(), "cluster", "leave", "m" + leavingHost))
                .contains("has left the cluster");
        assertThat(process(leavingHost).isAlive()).isTrue();

        network.connect(leavingHost);
        await("the member exits", () -> !process(leavingHost).isAlive());
        assertThat(process(leavingHost).exitValue()).as(logs(leavingHost)).isZero();
        awaitVoters(remainingHosts);
    }

    // Processes

    private void start(int host, String dataDir) throws IOException {
        var program = Program.underTest()
                .withFlags(
                        "--autopilot",
                        "--name=m" + host,
                        "--data-dir=" + scope.directory().resolve(dataDir),
                        "--listen-peer-urls=" + peerUrl(host),
                        "--initial-advertise-peer-urls=" + peerUrl(host),
                        "--listen-client-urls=" + clientUrl(host),
                        "--advertise-client-urls=" + clientUrl(host),
                        "--initial-cluster-release=latest",
                        host == 3
                                ? "--join=" + peerUrl(1)
                                : "--initial-cluster=m1=" + peerUrl(1) + ",m2=" + peerUrl(2));
        var builder = network.commandOn(host, program.command())
                .redirectOutput(Redirect.appendTo(log(host).toFile()));
        builder.environment().putAll(program.environment());
        var process = builder.start();
        processes.put(host, process);
        var _ = scope.<AutoCloseable>closing(() -> process.destroyForcibly().waitFor());
    }

    private Process process(int host) {
        return Objects.requireNonNull(processes.get(host));
    }

    private Path log(int host) {
        return scope.directory().resolve("m" + host + ".log");
    }

    private String logs(int... hosts) throws IOException {
        var text = new StringBuilder();
        for (int host : hosts) {
            text.append(Files.readString(log(host)));
        }
        return text.toString();
    }

    private static String peerUrl(int host) {
        return "http://" + Namespaces.address(host) + ":2380";
    }

    private static String clientUrl(int host) {
        return "http://" + Namespaces.address(host) + ":2379";
    }

    // Requests, each from the member's own host

    private String ctl(int host, String... arguments) throws IOException, InterruptedException {
        var command = new ArrayList<>(
                List.of(Program.repository().resolve("bin/ceteractl").toString(), "--endpoints=" + clientUrl(host)));
        command.addAll(List.of(arguments));
        var builder = network.commandOn(host, command);
        builder.environment().put("CETERA_BUILD", "never");
        return Namespaces.run(builder);
    }

    private JsonObject call(int host, String method, String body) throws IOException, InterruptedException {
        var curl = List.of("curl", "-fsS", "--noproxy", "*", "-m", "3", "-d", body, clientUrl(host) + "/v3/" + method);
        return JsonParser.parseString(Namespaces.run(network.commandOn(host, curl)))
                .getAsJsonObject();
    }

    private JsonObject status(int host) throws IOException, InterruptedException {
        return call(host, "maintenance/status", "{}");
    }

    private static JsonElement memberId(JsonObject status) {
        return status.getAsJsonObject("header").get("member_id");
    }

    private int leader() {
        var leader = new int[1];
        await("a leader", () -> {
            leader[0] = leader[0] % ALL_HOSTS.size() + 1;
            var status = status(leader[0]);
            return memberId(status).equals(status.get("leader"));
        });
        return leader[0];
    }

    private void put(int host) {
        var key = Base64.getEncoder().encodeToString(("k" + acknowledgedKeys.size()).getBytes(UTF_8));
        await(
                "a write at m" + host,
                () -> call(host, "kv/put", "{\"key\":\"" + key + "\"}").has("header"));
        acknowledgedKeys.add(key);
    }

    /// Waits until these are exactly the voters, and each of them takes a write and has all acknowledged ones.
    private void awaitVoters(List<Integer> hosts) {
        var names = hosts.stream().map(host -> "m" + host).toList();
        for (int host : hosts) {
            await("m" + host + " lists the voters " + names, () -> voters(host).equals(names));
            put(host);
            for (var key : acknowledgedKeys) {
                await(
                        "m" + host + " has the key " + key,
                        () -> call(host, "kv/range", "{\"key\":\"" + key + "\"}")
                                .has("kvs"));
            }
        }
    }

    /// Returns the sorted names of the members, with an empty string for a learner or one that has not started.
    private List<String> voters(int host) throws IOException, InterruptedException {
        return call(host, "cluster/member/list", "{}").getAsJsonArray("members").asList().stream()
                .map(JsonElement::getAsJsonObject)
                .map(member -> member.has("clientURLs") && !member.has("isLearner")
                        ? member.get("name").getAsString()
                        : "")
                .sorted()
                .toList();
    }

    private static void await(String description, Callable<Boolean> condition) {
        Await.await(description, Cluster.WAIT_TIMEOUT, condition);
    }
}
