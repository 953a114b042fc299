package dev.cetera.lab.interop.tls;

import static dev.cetera.lab.interop.tls.ClusterCaInteropTest.eventually;
import static dev.cetera.lab.interop.tls.ClusterCaInteropTest.httpsFlags;
import static dev.cetera.lab.interop.tls.ClusterCaInteropTest.toHttps;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.client.Tls;
import dev.cetera.config.Config;
import dev.cetera.embed.Cetera;
import dev.cetera.endpoint.TlsContexts;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A rotation of three members in this process, whose streams all began under the old CAs.
@Tag("release")
class ClusterCaRotationTest {
    private static final Ceteractl CTL = Ceteractl.OFFLINE;

    @RegisterExtension
    final TestScope scope = new TestScope();

    private final List<Member> members = new ArrayList<>();

    @Test
    void aDropClosesOldPeerConnectionsAndFailsNoWriteAtAnyMember() throws Exception {
        var caFile = path("cluster.pem");
        CTL.runOk("ca init " + caFile);
        CTL.runOk("ca issue " + caFile + " old --peer --san=127.0.0.1 --output-dir=" + path("old"));
        startMembers();
        var oldPeers = new ArrayList<SSLSocket>();
        for (var member : members) {
            oldPeers.add(connectAsOldPeer(member));
        }
        CTL.runOk("ca rotate " + caFile);
        CTL.runOk("ca issue " + caFile + " app --output-dir=" + path("app"));
        var stop = new AtomicBoolean();
        var writers = members.stream().map(member -> startWriter(member, stop)).toList();
        try {
            copyCaFile();
            var ctl = CTL.withFlags("--endpoints=" + toHttps(members.getFirst().endpoint()), "--cluster-ca=" + caFile)
                    .withFlags("--dial-timeout=20s", "--command-timeout=20s");
            eventually("the drop", () -> ctl.run("ca rotate --drop " + caFile).code() == 0);
            copyCaFile();

            for (var socket : oldPeers) {
                socket.getInputStream().transferTo(OutputStream.nullOutputStream());
            }
        } finally {
            stop.set(true);
        }
        writers.forEach(writer -> assertThat(writer.join()).isPositive());
    }

    private void startMembers() throws Exception {
        for (var name : List.of("s1", "s2", "s3")) {
            members.add(scope.closing(Member.create(scope.directory(), name))); // only for its ports
        }
        copyCaFile();
        var initialCluster = members.stream()
                .map(member -> member.name() + "=" + toHttps(member.peerUrl()))
                .collect(Collectors.joining(","));
        var started = new ArrayList<Cetera>();
        for (var member : members) {
            var flags = httpsFlags(
                    member,
                    "--name=" + member.name(),
                    "--data-dir=" + member.dataDir(),
                    "--cluster-ca=" + path(member.name() + ".pem"),
                    "--initial-cluster=" + initialCluster,
                    "--unsafe-no-fsync",
                    "--raft-read-timeout=5m", // an idle connection stays open
                    "--election-timeout=3000"); // a busy machine must not cause an election
            member.releasePorts();
            started.add(scope.closing(Cetera.start(Config.ofFlags(flags), _ -> {})));
        }
        for (var member : started) {
            member.awaitServing(Cluster.WAIT_TIMEOUT.toMillis());
        }
    }

    private SSLSocket connectAsOldPeer(Member member) throws IOException {
        var context = TlsContexts.context(
                path("old/peer-ca.crt"), path("old/old-peer.crt"), path("old/old-peer.key"), TlsContexts.Checks.ALL);
        var socket = scope.closing((SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", member.peerPort()));
        socket.setSoTimeout((int) Cluster.WAIT_TIMEOUT.toMillis());
        socket.getOutputStream().write("GET /version HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        assertThat(socket.getInputStream().read()).isEqualTo('H');
        return socket;
    }

    /// Writes with a cross-signed certificate, over a connection that begins before the member knows the new CA.
    private CompletableFuture<Integer> startWriter(Member member, AtomicBoolean stop) {
        var client = scope.closing(Client.builder()
                .endpoints(toHttps(member.endpoint()))
                .tls(Tls.trusting(path("app/ca.crt")).withCertificate(path("app/app.crt"), path("app/app.key")))
                .timeout(Cluster.WAIT_TIMEOUT)
                .connect());
        client.kv().put(member.name(), "first");
        return CompletableFuture.supplyAsync(
                () -> {
                    int count = 0;
                    while (!stop.get()) {
                        client.kv().put(member.name(), Integer.toString(count++));
                    }
                    return count;
                },
                Thread.ofVirtual()::start);
    }

    private void copyCaFile() throws IOException {
        for (var member : members) {
            Files.copy(path("cluster.pem"), path(member.name() + ".pem"), StandardCopyOption.REPLACE_EXISTING);
        }
    }

    private Path path(String name) {
        return scope.directory().resolve(name);
    }
}
