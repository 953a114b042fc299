package dev.cetera.lab.failover;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Processes;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.LoopbackPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// HAProxy with one address in TCP mode and one in HTTP/2 mode. Both use the first member that is ready. It checks
/// `/readyz` every second, drops a member after two failures, and leaves that member's connections open. Thread-safe.
final class Haproxy {
    private static final String CONFIG = """
            global
                maxconn 1000
                nbthread 1
                stats socket ipv4@127.0.0.1:{admin} level admin
            defaults
                balance first
                timeout connect 5s
                timeout client 1h
                timeout server 1h
            listen tcp
                bind 127.0.0.1:{tcp}
                option httpchk GET /readyz
            {tcp servers}
            listen h2
                mode http
                bind 127.0.0.1:{h2}
                use_backend gateway if { path_beg /v3/ }
            {h2 servers}
            backend gateway
                mode http
            {gateway servers}
            """;

    final int tcpPort = LoopbackPorts.freePort();
    final int h2Port = LoopbackPorts.freePort();

    private final int adminPort = LoopbackPorts.freePort();
    private final List<Member> members;

    Haproxy(List<Member> members, @Nullable ClusterTls tls, Path directory, Processes processes) throws IOException {
        this.members = members;
        var check = "check inter 1s fall 2 rise 1";
        var h2Bind = "";
        var h2Server = " proto h2";
        if (tls != null) {
            var identity = Files.writeString(
                    directory.resolve("haproxy.pem"),
                    Files.readString(tls.certificate()) + Files.readString(tls.key()));
            var files = " verify required ca-file '" + tls.caFile() + "' crt '" + identity + "'";
            check += " check-ssl" + files;
            h2Bind = " ssl alpn h2" + files;
            h2Server = h2Bind;
        }
        var config = CONFIG.replace("{admin}", String.valueOf(adminPort))
                .replace("{tcp}", String.valueOf(tcpPort))
                .replace("{h2}", h2Port + h2Bind)
                .replace("{tcp servers}", servers(check))
                .replace("{h2 servers}", servers("track tcp/{name}" + h2Server))
                .replace("{gateway servers}", servers("track tcp/{name}"));
        processes.start("haproxy", program(Files.writeString(directory.resolve("haproxy.cfg"), config)));
    }

    static Program program(Path config) {
        return Program.named(ReferencePrograms.path("haproxy", "haproxy").toString())
                .withFlags("-db", "-f", config.toString());
    }

    private String servers(String options) {
        return members.stream()
                .map(member -> ("    server {name} "
                                + URI.create(member.endpoint()).getAuthority() + " " + options)
                        .replace("{name}", member.name()))
                .collect(Collectors.joining("\n"));
    }

    /// Keeps the first member in use until [#unpin], even if a busy machine delays its responses.
    void pin() {
        Await.await(
                "HAProxy has started",
                Cluster.WAIT_TIMEOUT,
                () -> command("disable health {server}; set server {server} health up")
                        .isBlank());
    }

    void unpin() throws IOException {
        command("enable health {server}");
    }

    /// Drops the first member until its next successful check.
    void dropFirstMember() throws IOException {
        command("set server {server} health down");
    }

    boolean hasDroppedFirstMember() throws IOException {
        var row = "tcp," + members.getFirst().name() + ",";
        return command("show stat").lines().anyMatch(line -> line.startsWith(row) && line.contains(",DOWN"));
    }

    private String command(String line) throws IOException {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), adminPort)) {
            socket.getOutputStream()
                    .write((line.replace("{server}", "tcp/" + members.getFirst().name()) + "\n").getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }
}
