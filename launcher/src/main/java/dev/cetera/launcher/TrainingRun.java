package dev.cetera.launcher;

import dev.cetera.crypto.NativeCrypto;
import dev.cetera.embed.Cetera;
import dev.cetera.embed.MemberBuilder;
import dev.cetera.training.TrainingCertificates;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;

/// Runs the server once, on free ports and in a given directory, so that the JVM can record an AOT cache. It sends
/// requests to itself, prints its addresses to standard output, and exits when standard input closes.
///
/// The addresses are those of a single member, without and with mutual TLS. With the argument `cluster`, those of three
/// members of the newest release follow, which use mutual TLS for clients and peers.
final class TrainingRun {
    /// The timeout for the whole run. Two slow cores need about a minute.
    private static final long TIMEOUT_MILLIS = 900_000;
    private static final int POLL_MILLIS = 20;
    private static final int EXIT_FAILED = 1;
    private static final int CLUSTER_SIZE = 3;
    private static final String SUCCESS = "200 OK";

    private final int port;

    private TrainingRun(int port) {
        this.port = port;
    }

    static void main(String[] args) throws Exception {
        haltOnFailure();
        Main.prepareProcess();
        var directory = Path.of(args[0]);
        boolean withCluster = List.of(args).contains("cluster");
        // Before the first key is generated, or the JDK's arithmetic would get profiles in the cache.
        var _ = NativeCrypto.install(NativeCrypto.Scope.SIGNATURES_AND_CIPHER);
        TrainingCertificates.generate(directory);
        var ports = freePorts(3);
        var clientUrls = url("http", ports.get(0)) + "," + url("https", ports.get(1));
        var peerUrl = url("http", ports.get(2));
        var flags = List.of(
                "--data-dir=" + directory.resolve("data"),
                "--listen-client-urls=" + clientUrls,
                "--advertise-client-urls=" + url("http", ports.get(0)),
                "--cert-file=" + TrainingCertificates.RSA.certificate(directory),
                "--key-file=" + TrainingCertificates.RSA.key(directory),
                "--trusted-ca-file=" + TrainingCertificates.caFile(directory),
                "--client-cert-auth",
                // The commands' training needs the v2 API, and the server's the log format of the packages.
                "--initial-cluster-release=" + (withCluster ? "latest" : "3.3"),
                "--listen-peer-urls=" + peerUrl,
                "--initial-advertise-peer-urls=" + peerUrl,
                "--initial-cluster=default=" + peerUrl);
        Thread.ofPlatform().name("member").start(() -> {
            new Main().run(flags, Map.of());
            Runtime.getRuntime().halt(EXIT_FAILED); // the member exited unexpectedly
        });
        var trainingRun = new TrainingRun(ports.get(0));
        trainingRun.awaitServing();
        trainingRun.sendWorkload();
        var servingPorts = new ArrayList<>(ports.subList(0, 2));
        if (withCluster) {
            servingPorts.addAll(startCluster(directory));
        }
        System.out.println(
                servingPorts.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(" ")));
        System.out.flush();
        System.in.transferTo(OutputStream.nullOutputStream());
        System.exit(0);
    }

    /// Halts the JVM on an exception or a timeout. The members' threads would otherwise keep it running, and the
    /// calling script waiting.
    private static void haltOnFailure() {
        var main = Thread.currentThread();
        main.setUncaughtExceptionHandler((_, failure) -> halt(failure));
        CompletableFuture.delayedExecutor(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS).execute(() -> {
            var timeout = new TimeoutException("the training run has not ended; this is its main thread");
            timeout.setStackTrace(main.getStackTrace());
            halt(timeout);
        });
    }

    private static void halt(Throwable failure) {
        failure.printStackTrace(System.err);
        Runtime.getRuntime().halt(EXIT_FAILED);
    }

    private static List<Integer> freePorts(int count) throws IOException {
        var sockets = new ArrayList<ServerSocket>();
        try {
            while (sockets.size() < count) {
                sockets.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
            }
            return sockets.stream().map(ServerSocket::getLocalPort).toList();
        } finally {
            for (var socket : sockets) {
                socket.close();
            }
        }
    }

    private static URI url(String scheme, int port) {
        return URI.create(scheme + "://127.0.0.1:" + port);
    }

    /// Returns the client ports when all members serve. They run until the process exits.
    private static List<Integer> startCluster(Path directory) throws IOException, InterruptedException {
        // Allocate all ports at once. With port 0, one member could get the peer port of a member that starts later.
        var ports = freePorts(2 * CLUSTER_SIZE);
        var peerPorts = ports.subList(0, CLUSTER_SIZE);
        var clientPorts = ports.subList(CLUSTER_SIZE, ports.size());
        var caFile = TrainingCertificates.caFile(directory);
        var certificate = TrainingCertificates.EC.certificate(directory);
        var key = TrainingCertificates.EC.key(directory);
        var builders = new ArrayList<MemberBuilder>();
        var members = new ArrayList<Cetera>();
        for (int peerPort : peerPorts) {
            var builder = Cetera.builder()
                    .name("m" + peerPort)
                    .dataDir(directory.resolve("m" + peerPort))
                    .release(MemberBuilder.Release.LATEST)
                    .clientUrls(url("https", clientPorts.get(members.size())))
                    .clientTls(certificate, key)
                    .requireClientCertificates(caFile)
                    .peerUrls(url("https", peerPort))
                    .peerTls(certificate, key, caFile);
            peerPorts.forEach(port -> builder.initialMember("m" + port, url("https", port)));
            builders.add(builder);
            members.add(builder.start(TrainingRun::halt));
        }
        for (var member : members) {
            member.awaitServing(TIMEOUT_MILLIS);
        }
        // Most starts are restarts, which read the data directory and run other code than a bootstrap.
        members.getLast().close();
        builders.getLast().start(TrainingRun::halt).awaitServing(TIMEOUT_MILLIS);
        return clientPorts;
    }

    private void awaitServing() throws InterruptedException {
        while (true) {
            try {
                if (send("GET /health HTTP/1.1", "").contains("true")) {
                    return;
                }
            } catch (IOException e) {
                // The server is not listening yet.
            }
            Thread.sleep(POLL_MILLIS);
        }
    }

    /// Sends the most common requests through the gateway, which calls the same services as gRPC.
    private void sendWorkload() throws IOException {
        for (int i = 0; i < 20; i++) {
            expect("\"revision\"", post("kv/put", "{\"key\":\"a2V5\",\"value\":\"dmFsdWU=\"}"));
            expect("dmFsdWU=", post("kv/range", "{\"key\":\"a2V5\"}"));
        }
        expect("\"succeeded\"", post("kv/txn", """
                {"compare":[{"key":"a2V5","target":"VERSION","version":"20"}],
                 "success":[{"request_put":{"key":"a2V5","value":"dmFsdWU="}}]}"""));
        expect("\"ID\"", post("lease/grant", "{\"TTL\":60}"));
        expect("\"created\"", post("watch", "{\"create_request\":{\"key\":\"a2V5\",\"start_revision\":1}}"));
        expect("etcd_server_has_leader", send("GET /metrics HTTP/1.1", ""));
        expect("etcdserver", send("GET /version HTTP/1.1", ""));
        expect("ok", send("GET /readyz HTTP/1.1", ""));
        logIn();
    }

    /// Makes one request with a password, and leaves no user behind.
    private void logIn() throws IOException {
        var credentials = "{\"name\":\"root\",\"password\":\"secret\"}";
        expect(SUCCESS, post("auth/user/add", credentials));
        expect(SUCCESS, post("auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}"));
        expect(SUCCESS, post("auth/enable", "{}"));
        var token = post("auth/authenticate", credentials).replaceAll("(?s).*\"token\":\"([^\"]+)\".*", "$1");
        expect(SUCCESS, send("POST /v3/auth/disable HTTP/1.1\r\nAuthorization: " + token, "{}"));
        expect(SUCCESS, post("auth/user/delete", "{\"name\":\"root\"}"));
    }

    private String post(String method, String json) throws IOException {
        return send("POST /v3/" + method + " HTTP/1.1", json);
    }

    private static void expect(String expected, String response) throws IOException {
        if (!response.contains(expected)) {
            throw new IOException("expected " + expected + " in " + response);
        }
    }

    /// Sends an HTTP request and returns the raw response, or only its beginning for a watch.
    private String send(String requestLine, String body) throws IOException {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            var head = requestLine + "\r\nHost: 127.0.0.1\r\nConnection: close\r\nContent-Type: application/json\r\n"
                    + "Content-Length: " + body.length() + "\r\n\r\n";
            socket.getOutputStream().write((head + body).getBytes(StandardCharsets.UTF_8));
            return readResponse(socket.getInputStream());
        }
    }

    private static String readResponse(InputStream in) throws IOException {
        var response = new StringBuilder();
        var buffer = new byte[1 << 16];
        int length = in.read(buffer);
        while (length >= 0) {
            response.append(new String(buffer, 0, length, StandardCharsets.UTF_8));
            if (response.indexOf("\"created\"") >= 0) {
                break;
            }
            length = in.read(buffer);
        }
        return response.toString();
    }
}
