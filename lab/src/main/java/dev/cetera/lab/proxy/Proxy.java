package dev.cetera.lab.proxy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/// A TCP proxy in front of one server port. If the server is down, new connections are reset immediately.
///
/// Thread-safe: it accepts connections on its own thread. [Network] controls their conditions.
public final class Proxy implements AutoCloseable {
    private final Network network;
    private final String from;
    private final String to;
    private final ServerSocket serverSocket;
    private final int targetPort;

    Proxy(Network network, String from, String to, ServerSocket serverSocket, int targetPort) {
        this.network = network;
        this.from = from;
        this.to = to;
        this.serverSocket = serverSocket;
        this.targetPort = targetPort;
    }

    /// Returns the port on which the proxy listens.
    public int listenPort() {
        return serverSocket.getLocalPort();
    }

    void open() {
        network.threads().name("proxy of " + to).start(this::acceptLoop);
    }

    private void acceptLoop() {
        while (!serverSocket.isClosed()) {
            Socket clientSocket;
            try {
                clientSocket = serverSocket.accept();
            } catch (IOException e) {
                return;
            }
            network.threads().name("connection to " + to).start(() -> connect(clientSocket));
        }
    }

    private void connect(Socket clientSocket) {
        if (network.conditionsOf(from, to).state() == Conditions.LinkState.REFUSED) {
            ProxyConnection.reset(clientSocket);
            return;
        }
        try {
            clientSocket.setTcpNoDelay(true);
            var targetSocket = new Socket(InetAddress.getLoopbackAddress(), targetPort);
            targetSocket.setTcpNoDelay(true);
            new ProxyConnection(network, from, to, clientSocket, targetSocket).start();
        } catch (IOException e) {
            ProxyConnection.reset(clientSocket);
        }
    }

    /// Stops accepting connections. Existing connections stay open.
    @Override
    public void close() throws IOException {
        serverSocket.close();
    }
}
