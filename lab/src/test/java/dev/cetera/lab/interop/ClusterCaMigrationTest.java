package dev.cetera.lab.interop;

import static dev.cetera.lab.interop.ClusterCaInteropTest.awaitHealthyVoters;
import static dev.cetera.lab.interop.ClusterCaInteropTest.ctl;
import static dev.cetera.lab.interop.ClusterCaInteropTest.https;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.config.Config;
import dev.cetera.embed.Cetera;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.testkit.Evidence;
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
    private static final String CLEAR = "http";
    private static final String TLS = "https";

    @RegisterExtension
    final Evidence evidence = new Evidence();

    private Path file;
    private String[] tlsFlags;

    @BeforeEach
    void createFiles() {
        var directory = evidence.directory();
        file = directory.resolve("cluster.pem");
        Ceteractl.OFFLINE.ok("ca init " + file);
        Ceteractl.OFFLINE.ok("ca issue " + file + " a --output-dir=" + directory);
        tlsFlags = new String[] {
            "--cacert=" + directory.resolve("ca.crt"),
            "--cert=" + directory.resolve("a.crt"),
            "--key=" + directory.resolve("a.key")
        };
    }

    @Test
    void aClusterMovesFromClearTextOneMemberAtATime() throws Exception {
        var members = List.of(member("s1"), member("s2"), member("s3"));
        var initial = "--initial-cluster="
                + members.stream()
                        .map(each -> each.name() + "=" + each.peerUrl())
                        .collect(Collectors.joining(","));
        var running = new HashMap<Member, CompletableFuture<Cetera>>();
        members.forEach(member -> running.put(member, start(member, CLEAR, List.of(CLEAR), initial)));
        for (var started : running.values()) {
            started.join().awaitServing(Cluster.PATIENCE.toMillis());
        }
        var first = Ceteractl.at(members.getFirst());
        awaitHealthyVoters(first, 3);
        var ids = first.ok("member list").replaceAll(",.*", "");

        for (int step = 1; step <= 3; step++) {
            for (var member : members) {
                if (step == 2) {
                    Ceteractl.at(member)
                            .ok("member update " + member.name() + " --peer-urls=" + https(member.peerUrl()));
                }
                Objects.requireNonNull(running.get(member)).join().close();
                var peers = step >= 2 ? TLS : CLEAR;
                var clients = step == 3 ? List.of(TLS) : List.of(CLEAR, TLS);
                running.put(
                        member,
                        start(member, peers, clients, "--cluster-ca=" + file, step >= 2 ? https(initial) : initial));
                awaitHealthyVoters(ctl(member, tlsFlags), 3);
            }
        }

        var ctl = ctl(members.getFirst(), tlsFlags);
        ctl.ok("put key value");
        assertThat(ctl.ok("member list").replaceAll(",.*", "")).isEqualTo(ids);
        assertThat(ctl.ok("member list")).doesNotContain("http:");
        assertThatThrownBy(members.getFirst()::healthy).isInstanceOf(IOException.class);
    }

    @Test
    void theFileIsTheCredentialOfAJoinIfOnlyTheClientPortHasTls() throws Exception {
        var first = member("s1");
        start(first, CLEAR, List.of(TLS), "--cluster-ca=" + file).join();
        var other = evidence.directory().resolve("other.pem");
        Ceteractl.OFFLINE.ok("ca init " + other);
        var join = "--join=" + first.peerUrl();

        assertThatThrownBy(start(member("s2"), CLEAR, List.of(TLS), "--cluster-ca=" + other, join)::join)
                .hasMessageContaining("unknown authority");
        start(member("s3"), CLEAR, List.of(TLS), "--cluster-ca=" + file, join).join();
        awaitHealthyVoters(ctl(first, tlsFlags), 2);
    }

    private Member member(String name) throws IOException {
        var member = Member.in(evidence.directory(), name);
        member.releasePorts();
        return member;
    }

    /// Starts a member on the ports of `member`. It advertises the first client scheme.
    private CompletableFuture<Cetera> start(
            Member member, String peerScheme, List<String> clientSchemes, String... more) {
        var peerUrl = member.peerUrl().replace(CLEAR, peerScheme);
        var clientUrls = clientSchemes.stream()
                .map(scheme -> member.endpoint().replace(CLEAR, scheme))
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
        var config = Config.ofFlags(Stream.concat(flags, Stream.of(more)).toArray(String[]::new));
        var started = new CompletableFuture<Cetera>();
        // The start blocks until the member has joined.
        var thread = Thread.ofPlatform().start(() -> {
            try {
                started.complete(Cetera.start(config, _ -> {}));
            } catch (IOException | RuntimeException failed) {
                started.completeExceptionally(failed);
            }
        });
        var _ = evidence.<AutoCloseable>closing(() -> {
            thread.interrupt();
            thread.join();
            if (!started.isCompletedExceptionally()) {
                started.join().close();
            }
        });
        return started;
    }
}
