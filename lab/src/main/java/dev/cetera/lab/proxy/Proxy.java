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
    private final ServerSocket entrance;
    private final int port;

    Proxy(Network network, String from, String to, ServerSocket entrance, int port) {
        this.network = network;
        this.from = from;
        this.to = to;
        this.entrance = entrance;
        this.port = port;
    }

    /// Returns the port on which the proxy listens.
    public int entrance() {
        return entrance.getLocalPort();
    }

    void open() {
        Thread.ofVirtual().name("proxy of " + to).start(this::serve);
    }

    private void serve() {
        while (!entrance.isClosed()) {
            Socket caller;
            try {
                caller = entrance.accept();
            } catch (IOException closed) {
                return;
            }
            Thread.ofVirtual().name("connection to " + to).start(() -> connect(caller));
        }
    }

    private void connect(Socket caller) {
        if (network.now(from, to).passage() == Conditions.LinkState.REFUSED) {
            ProxyConnection.reset(caller);
            return;
        }
        try {
            caller.setTcpNoDelay(true);
            var callee = new Socket(InetAddress.getLoopbackAddress(), port);
            callee.setTcpNoDelay(true);
            new ProxyConnection(network, from, to, caller, callee).begin();
        } catch (IOException serverDown) {
            ProxyConnection.reset(caller);
        }
    }

    /// Stops accepting connections. Existing connections stay open.
    @Override
    public void close() throws IOException {
        entrance.close();
    }
}
