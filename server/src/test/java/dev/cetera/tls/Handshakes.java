package dev.cetera.tls;

import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;

/// Runs handshakes between a client and a server engine, without a socket. Stateless.
public final class Handshakes {
    private Handshakes() {}

    /// Waits for the listener's verdict on a completed handshake.
    public static void admit(ServerTls server, SSLSession session, SocketAddress remote) throws TlsException {
        await(server.admit(session, remote));
    }

    static void await(CompletableFuture<Void> verdict) throws TlsException {
        try {
            verdict.join();
        } catch (CompletionException e) {
            throw (TlsException) e.getCause();
        }
    }

    /// Exchanges records until both sides are done, which includes the session tickets.
    ///
    /// @param toServer the bytes in flight to the server
    static void run(SSLEngine clientEngine, SSLEngine serverEngine, ByteBuffer toServer) throws SSLException {
        clientEngine.setUseClientMode(true);
        serverEngine.setUseClientMode(false);
        clientEngine.beginHandshake();
        serverEngine.beginHandshake();
        var toClient = ByteBuffer.allocate(1 << 16);
        for (int i = 0; i < 100; i++) {
            step(clientEngine, toClient, toServer);
            step(serverEngine, toServer, toClient);
            if (isHandshakeDone(clientEngine)
                    && isHandshakeDone(serverEngine)
                    && toServer.position() == 0
                    && toClient.position() == 0) {
                return;
            }
        }
        throw new SSLException("it never ends");
    }

    private static boolean isHandshakeDone(SSLEngine engine) {
        return engine.getHandshakeStatus() == HandshakeStatus.NOT_HANDSHAKING
                || engine.getHandshakeStatus() == HandshakeStatus.FINISHED;
    }

    static void step(SSLEngine engine, ByteBuffer in, ByteBuffer out) throws SSLException {
        var plain = ByteBuffer.allocate(1 << 16);
        in.flip();
        if (in.hasRemaining()) {
            engine.unwrap(in, plain);
        }
        in.compact();
        for (var task = engine.getDelegatedTask(); task != null; task = engine.getDelegatedTask()) {
            task.run();
        }
        while (engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) {
            engine.wrap(ByteBuffer.allocate(0), out);
        }
    }
}
