package dev.cetera.lab.interop.upkeep;

import static dev.cetera.lab.cluster.Cluster.WAIT_TIMEOUT;

import dev.cetera.client.Client;
import dev.cetera.client.ClientBuilder;
import dev.cetera.client.Tls;
import dev.cetera.lab.cluster.Processes;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.proxy.Network;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/// Three members with mutual TLS and passwords, whose connections all pass relays that can break them. The directory
/// must have `trusted.pem`, `revoked.pem`, and a certificate and a key for `admin` and for each member. Confined to the
/// test's thread.
final class UpkeepCluster implements AutoCloseable {
    static final List<String> NAMES = List.of("m1", "m2", "m3");
    static final String USER = "root";
    static final String PASSWORD = "sesame";
    static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);

    /// The port on which a server listens, and that of its relay.
    record Address(int listenPort, int relayPort) {
        String url() {
            return "https://127.0.0.1:" + relayPort;
        }
    }

    private final Path directory;
    private final String tokenOption;
    private final Duration tokenTtl;
    private final Network network = new Network();
    private final Processes processes;
    private final List<Address> clientAddresses = new ArrayList<>();
    private final List<Address> peerAddresses = new ArrayList<>();

    UpkeepCluster(Path directory, String tokenOption, Duration tokenTtl) throws IOException {
        this.directory = directory;
        this.tokenOption = tokenOption;
        this.tokenTtl = tokenTtl;
        processes = new Processes(directory);
        while (clientAddresses.size() < NAMES.size()) {
            clientAddresses.add(newAddress());
            peerAddresses.add(newAddress());
        }
    }

    Address newAddress() throws IOException {
        try (var reserved = LoopbackPorts.reserve()) {
            var relay = network.startClientProxy("any", "server", LoopbackPorts.reserve(), reserved.getLocalPort());
            return new Address(reserved.getLocalPort(), relay.listenPort());
        }
    }

    void start() throws IOException {
        for (var name : NAMES) {
            launch(name);
        }
        try (var client = builder("admin", endpoints()).connect()) {
            Await.await(
                    "the cluster serves",
                    WAIT_TIMEOUT,
                    () -> client.kv().get("any").first().isEmpty());
            client.auth().addUser(USER, PASSWORD);
            client.auth().addRole("root");
            client.auth().grantRole(USER, "root");
            client.auth().enable();
        }
        NAMES.forEach(this::awaitServing);
    }

    private void launch(String name) throws IOException {
        int index = NAMES.indexOf(name);
        var initialCluster = NAMES.stream()
                .map(peer -> peer + "=" + peerAddresses.get(NAMES.indexOf(peer)).url())
                .collect(Collectors.joining(","));
        var program = Program.underTest()
                .withEnvironment(Map.of("ETCD_INITIAL_CLUSTER_RELEASE", "latest"))
                .withFlags(
                        "--name=" + name,
                        "--data-dir=" + directory.resolve(name),
                        "--initial-cluster=" + initialCluster,
                        "--listen-client-urls=https://127.0.0.1:"
                                + clientAddresses.get(index).listenPort(),
                        "--advertise-client-urls=" + clientAddresses.get(index).url(),
                        "--listen-peer-urls=https://127.0.0.1:"
                                + peerAddresses.get(index).listenPort(),
                        "--initial-advertise-peer-urls="
                                + peerAddresses.get(index).url(),
                        "--client-crl-file=" + directory.resolve("revoked.pem"),
                        "--peer-crl-file=" + directory.resolve("revoked.pem"),
                        "--auth-token=" + tokenOption,
                        "--auth-token-ttl=" + tokenTtl.toSeconds(),
                        "--bcrypt-cost=4",
                        "--log-outputs=stderr," + rotatedLog(name),
                        "--enable-log-rotation",
                        "--log-rotation-config-json={\"maxsize\":1,\"compress\":true}");
        for (var prefix : List.of("--", "--peer-")) {
            program = program.withFlags(
                    prefix + "cert-file=" + certificate(name),
                    prefix + "key-file=" + key(name),
                    prefix + "trusted-ca-file=" + caFile(),
                    prefix + "client-cert-auth");
        }
        processes.start(name, program);
    }

    void restartOneAtATime() throws IOException, InterruptedException {
        for (var name : NAMES) {
            var process = Objects.requireNonNull(processes.byName().get(name));
            process.destroy();
            process.waitFor();
            launch(name);
            awaitServing(name);
        }
    }

    /// Waits until a member commits a write for a new client, which needs a connection to a peer.
    void awaitServing(String name) {
        Await.await(name + " serves", WAIT_TIMEOUT, () -> {
            try (var client = connect("admin", List.of(endpoint(name)))) {
                client.kv().put("probe", name);
                return true;
            }
        });
    }

    /// Resets the connections of all clients and peers.
    void breakConnections() {
        network.reset("any", "server");
    }

    /// Returns a client that has logged in, and presents the certificate with this base name.
    Client connect(String identity, List<String> endpoints) {
        return builder(identity, endpoints)
                .login(USER, PASSWORD)
                .dialTimeout(WAIT_TIMEOUT)
                .connect();
    }

    private ClientBuilder builder(String identity, List<String> endpoints) {
        return Client.builder()
                .endpoints(endpoints)
                .timeout(CALL_TIMEOUT)
                .tls(Tls.trusting(caFile()).withCertificate(certificate(identity), key(identity)));
    }

    String endpoint(String name) {
        return clientAddresses.get(NAMES.indexOf(name)).url();
    }

    List<String> endpoints() {
        return NAMES.stream().map(this::endpoint).toList();
    }

    Path caFile() {
        return directory.resolve("trusted.pem");
    }

    Path certificate(String identity) {
        return directory.resolve(identity + ".pem");
    }

    Path key(String identity) {
        return directory.resolve(identity + ".key");
    }

    Path rotatedLog(String name) {
        return directory.resolve(name + "-logs/etcd.log");
    }

    @Override
    public void close() throws IOException {
        processes.close();
        network.close();
    }
}
