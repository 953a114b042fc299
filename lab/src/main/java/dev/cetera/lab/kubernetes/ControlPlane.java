package dev.cetera.lab.kubernetes;

import dev.cetera.lab.cluster.ApiServer;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Processes;
import dev.cetera.lab.proxy.Network;
import dev.cetera.lab.proxy.Proxy;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.LoopbackPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// kube-apiserver, and the controller manager and the scheduler with their default leader election. These two reach the
/// API server through a proxy, so that it can be replaced as behind a load balancer.
///
/// Confined to the campaign's thread, except for [#api].
final class ControlPlane implements AutoCloseable {
    private static final List<String> CONTROLLERS = List.of("kube-controller-manager", "kube-scheduler");

    private final Path directory;
    private final Store store;
    private final Network network;
    private final ClusterTls tls;
    private volatile ApiServer api;
    private Proxy balancer;

    ControlPlane(Path root, Store store, Network network) throws IOException {
        this.store = store;
        this.network = network;
        directory = Files.createDirectory(root.resolve("control-plane"));
        tls = ClusterTls.generateRsa(directory);
        api = startApiServer();
        balancer = startBalancer(LoopbackPorts.reserve());
    }

    private ApiServer startApiServer() throws IOException {
        // A new leader restarts all leases, so events expire only if their TTL is below the pause between faults.
        var server = new ApiServer(
                Files.createTempDirectory(directory, "api-"),
                tls,
                store.endpoints(),
                store.clientTls(),
                "--event-ttl=60s");
        Runtime.getRuntime().addShutdownHook(new Thread(server::close));
        server.awaitReady();
        return server;
    }

    private Proxy startBalancer(ServerSocket socket) {
        return network.startClientProxy("controllers", "api", socket, api.port());
    }

    ApiServer api() {
        return api;
    }

    /// Starts the controllers. Each exits when it loses its leadership.
    void startControllers(Processes processes) throws IOException {
        var kubeconfig = Files.writeString(
                directory.resolve("kubeconfig"),
                api.kubeconfig().replace(":" + api.port(), ":" + balancer.listenPort()));
        for (var name : CONTROLLERS) {
            processes.start(
                    name,
                    Tools.reference("kubernetes-server", name)
                            .withFlags("--kubeconfig=" + kubeconfig, "--secure-port=0"));
        }
    }

    /// Starts an API server with the store's current client certificate, and then ends the previous one.
    void replaceApiServer() throws IOException {
        try (var _ = api) {
            api = startApiServer();
            int port = balancer.listenPort();
            balancer.close();
            Await.await("the balancer's port is free", Cluster.WAIT_TIMEOUT, () -> {
                balancer = startBalancer(new ServerSocket(port, 0, InetAddress.getLoopbackAddress()));
                return true;
            });
        }
    }

    @Override
    public void close() {
        api.close();
    }
}
