package dev.cetera.junit;

import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.client.Client;
import dev.cetera.client.DeadlineException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/// The operations that depend on where the members run. Each subclass runs them in one way.
abstract class ClusterOperations {
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    /// For calls that must not get a response.
    static final Duration SHORT_TIMEOUT = Duration.ofMillis(300);

    abstract CeteraCluster.Builder builder();

    /// Repeats the put, because an election may fail it.
    static void put(Client client, String key, String value) {
        await("a put", TIMEOUT, () -> client.kv().put(key, value).header().revision() > 0);
    }

    /// Waits for a linearizable read, and returns its value.
    static String get(Client client, String key) {
        var values = new ArrayList<String>();
        await(
                "a get",
                TIMEOUT,
                () -> values.add(client.kv()
                        .get(key)
                        .first()
                        .map(kv -> kv.value().string())
                        .orElse("")));
        return values.get(0);
    }

    @Test
    void membersKeepTheirDataAndAddressAcrossCrashesAndStops() {
        try (var cluster = builder().members(3).start()) {
            put(cluster.client(), "k", "1");
            var crashed = cluster.leader();
            crashed.kill();
            assertThat(crashed.isRunning()).isFalse();
            assertThatThrownBy(() -> crashed.client().kv().within(SHORT_TIMEOUT).get("k"))
                    .isInstanceOf(DeadlineException.class);
            assertThat(cluster.leader()).isNotEqualTo(crashed);
            put(cluster.client(), "k", "2");

            cluster.members().forEach(CeteraMember::stop);
            assertThatThrownBy(cluster::leader).hasMessageContaining("no majority");
            // The first restart has no majority to wait for.
            cluster.members().forEach(CeteraMember::restart);

            assertThat(get(crashed.client(), "k")).isEqualTo("2");
            assertThat(crashed.client()
                            .maintenance()
                            .status(crashed.endpoint())
                            .header()
                            .memberId())
                    .isEqualTo(crashed.id());
        }
    }

    @Test
    void aBadFlagIsReportedAndLeavesNoDirectory() {
        var dataDirs = new ArrayList<Path>();
        var builder = builder().flags("--max-txn-ops=many");

        assertThatThrownBy(() -> builder.start(Launchers.ofThisMachine(), launcher -> (name, flags) -> {
                    dataDirs.add(Path.of(flag(flags, "data-dir")));
                    return launcher.launch(name, flags);
                }))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContainingAll("cannot start member m0", "max-txn-ops", "many");

        assertThat(dataDirs)
                .singleElement()
                .satisfies(dir -> assertThat(dir.getParent()).doesNotExist());
    }

    @Test
    void memberRelaunchesOnNewPortAfterBindFailure() throws IOException {
        var occupiedSockets = new ArrayList<ServerSocket>();
        try (var cluster = builder().start(Launchers.ofThisMachine(), launcher -> (name, flags) -> {
            if (occupiedSockets.isEmpty()) {
                int port = Integer.parseInt(flag(flags, "listen-peer-urls").replaceAll(".*:", ""));
                occupiedSockets.add(new ServerSocket(port, 1, InetAddress.getLoopbackAddress()));
            }
            return launcher.launch(name, flags);
        })) {
            assertThat(cluster.client().kv().put("k", "v").header().revision()).isEqualTo(2);
        } finally {
            occupiedSockets.get(0).close();
        }
    }

    @Test
    void closeLeavesNoThreadProcessOrFile() {
        var threadsBefore = Thread.getAllStackTraces().keySet();
        var cluster = builder().start();
        put(cluster.client(), "k", "v");
        var member = cluster.member(0);
        assertThat(member.dataDir()).isNotEmptyDirectory();

        cluster.close();
        cluster.close();

        assertThat(Objects.requireNonNull(member.dataDir().getParent())).doesNotExist();
        assertThat(ProcessHandle.current().descendants()).isEmpty();
        assertThatThrownBy(member::restart).hasMessage("the cluster is closed");
        assertThatThrownBy(cluster::client).hasMessage("the cluster is closed");
        // gRPC and Netty end their shared threads after a second without work. The JDK's own pools take longer.
        await("the end of all threads", Duration.ofSeconds(30), () -> {
            var newThreads = new HashSet<>(Thread.getAllStackTraces().keySet());
            newThreads.removeAll(threadsBefore);
            var names = newThreads.stream()
                    .map(Thread::getName)
                    .filter(name -> !name.matches("ForkJoinPool.*|VirtualThread-.*|.*Poller.*|process reaper.*"))
                    .toList();
            if (!names.isEmpty()) {
                throw new IllegalStateException("still running: " + names);
            }
            return true;
        });
    }

    private static String flag(List<String> flags, String name) {
        var prefix = "--" + name + "=";
        return flags.stream()
                .filter(flag -> flag.startsWith(prefix))
                .findAny()
                .orElseThrow()
                .substring(prefix.length());
    }
}
