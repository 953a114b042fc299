package dev.cetera.lab.interop.tls;

import static dev.cetera.lab.interop.tls.ClusterCaInteropTest.awaitHealthyVoters;
import static dev.cetera.lab.interop.tls.ClusterCaInteropTest.ctl;
import static dev.cetera.lab.interop.tls.ClusterCaInteropTest.toHttps;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.config.Config;
import dev.cetera.embed.Cetera;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Clusters with autopilot that are partly in clear text, with the members in this process.
class ClusterCaMigrationTest {
    private static final String HTTP = "http";
    private static final String HTTPS = "https";

    @RegisterExtension
    final TestScope scope = new TestScope();

    private Path caFile;
    private String[] tlsFlags;

    @BeforeEach
    void createFiles() {
        var directory = scope.directory();
        caFile = directory.resolve("cluster.pem");
        Ceteractl.OFFLINE.runOk("ca init " + caFile);
        Ceteractl.OFFLINE.runOk("ca issue " + caFile + " a --output-dir=" + directory);
        tlsFlags = new String[] {
            "--cacert=" + directory.resolve("ca.crt"),
            "--cert=" + directory.resolve("a.crt"),
            "--key=" + directory.resolve("a.key")
        };
    }

    @Test
    void clusterMigratesFromPlaintextToTlsOneMemberAtATime() throws Exception {
        var members = List.of(member("s1"), member("s2"), member("s3"));
        var initialCluster = "--initial-cluster="
                + members.stream()
                        .map(peer -> peer.name() + "=" + peer.peerUrl())
                        .collect(Collectors.joining(","));
        var running = new HashMap<Member, CompletableFuture<Cetera>>();
        members.forEach(member -> running.put(member, start(member, HTTP, List.of(HTTP), initialCluster)));
        for (var started : running.values()) {
            started.join().awaitServing(Cluster.WAIT_TIMEOUT.toMillis());
        }
        var first = Ceteractl.forMember(members.getFirst());
        awaitHealthyVoters(first, 3);
        var ids = first.runOk("member list").replaceAll(",.*", "");

        for (int step = 1; step <= 3; step++) {
            for (var member : members) {
                if (step == 2) {
                    Ceteractl.forMember(member)
                            .runOk("member update " + member.name() + " --peer-urls=" + toHttps(member.peerUrl()));
                }
                Objects.requireNonNull(running.get(member)).join().close();
                var peerScheme = step >= 2 ? HTTPS : HTTP;
                var clientSchemes = step == 3 ? List.of(HTTPS) : List.of(HTTP, HTTPS);
                running.put(
                        member,
                        start(
                                member,
                                peerScheme,
                                clientSchemes,
                                "--cluster-ca=" + caFile,
                                step >= 2 ? toHttps(initialCluster) : initialCluster));
                awaitHealthyVoters(ctl(member, tlsFlags), 3);
            }
        }

        var ctl = ctl(members.getFirst(), tlsFlags);
        ctl.runOk("put key value");
        assertThat(ctl.runOk("member list").replaceAll(",.*", "")).isEqualTo(ids);
        assertThat(ctl.runOk("member list")).doesNotContain("http:");
        assertThatThrownBy(members.getFirst()::isHealthy).isInstanceOf(IOException.class);
    }

    @Test
    void clusterCaAuthenticatesAJoinWhenOnlyTheClientPortHasTls() throws Exception {
        var first = member("s1");
        start(first, HTTP, List.of(HTTPS), "--cluster-ca=" + caFile).join();
        var otherCaFile = scope.directory().resolve("other.pem");
        Ceteractl.OFFLINE.runOk("ca init " + otherCaFile);
        var joinFlag = "--join=" + first.peerUrl();

        assertThatThrownBy(start(member("s2"), HTTP, List.of(HTTPS), "--cluster-ca=" + otherCaFile, joinFlag)::join)
                .hasMessageContaining("unknown authority");
        start(member("s3"), HTTP, List.of(HTTPS), "--cluster-ca=" + caFile, joinFlag)
                .join();
        awaitHealthyVoters(ctl(first, tlsFlags), 2);
    }

    private Member member(String name) throws IOException {
        var member = Member.create(scope.directory(), name);
        member.releasePorts();
        return member;
    }

    /// Starts a member on the ports of `member`. It advertises the first client scheme.
    private CompletableFuture<Cetera> start(
            Member member, String peerScheme, List<String> clientSchemes, String... extraFlags) {
        var peerUrl = member.peerUrl().replace(HTTP, peerScheme);
        var clientUrls = clientSchemes.stream()
                .map(scheme -> member.endpoint().replace(HTTP, scheme))
                .toList();
        var flags = Stream.of(
                "--autopilot",
                "--initial-cluster-release=latest",
                "--name=" + member.name(),
                "--data-dir=" + member.dataDir(),
                "--listen-peer-urls=" + peerUrl,
                "--initial-advertise-peer-urls=" + peerUrl,
                "--listen-client-urls=" + String.join(",", clientUrls),
                "--advertise-client-urls=" + clientUrls.getFirst());
        var config = Config.ofFlags(Stream.concat(flags, Stream.of(extraFlags)).toArray(String[]::new));
        var started = new CompletableFuture<Cetera>();
        // The start blocks until the member has joined.
        var thread = Thread.ofPlatform().start(() -> {
            try {
                started.complete(Cetera.start(config, _ -> {}));
            } catch (IOException | RuntimeException e) {
                started.completeExceptionally(e);
            }
        });
        var _ = scope.<AutoCloseable>closing(() -> {
            thread.interrupt();
            thread.join();
            if (!started.isCompletedExceptionally()) {
                started.join().close();
            }
        });
        return started;
    }
}
