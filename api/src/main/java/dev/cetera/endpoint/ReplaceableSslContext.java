package dev.cetera.endpoint;

import java.security.KeyManagementException;
import java.security.SecureRandom;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/// Delegates to a context that is replaced whenever its source changes. The sessions end with it: a resumed one would
/// neither present a renewed certificate nor verify the server against new CAs. A socket factory keeps the context
/// from which it was taken. Thread-safe.
final class ReplaceableSslContext<T> extends SSLContextSpi {
    private final Supplier<T> sources;
    private final Function<T, SSLContext> factory;

    // Guarded by this.
    private T source;
    private SSLContext context;

    private ReplaceableSslContext(Supplier<T> sources, Function<T, SSLContext> factory) {
        this.sources = sources;
        this.factory = factory;
        source = sources.get();
        context = factory.apply(source);
    }

    /// Returns a context that calls `sources` for each new engine, and `factory` if the result has changed.
    static <T> SSLContext following(Supplier<T> sources, Function<T, SSLContext> factory) {
        var spi = new ReplaceableSslContext<>(sources, factory);
        var first = spi.current();
        return new SSLContext(spi, first.getProvider(), first.getProtocol()) {};
    }

    private synchronized SSLContext current() {
        var latest = sources.get();
        if (!latest.equals(source)) {
            context = factory.apply(latest);
            source = latest;
        }
        return context;
    }

    @Override
    protected void engineInit(KeyManager[] keys, TrustManager[] trust, SecureRandom random)
            throws KeyManagementException {
        throw new KeyManagementException("the context is initialized from its files");
    }

    @Override
    protected SSLEngine engineCreateSSLEngine() {
        return current().createSSLEngine();
    }

    @Override
    protected SSLEngine engineCreateSSLEngine(String host, int port) {
        return current().createSSLEngine(host, port);
    }

    @Override
    protected SSLSocketFactory engineGetSocketFactory() {
        return current().getSocketFactory();
    }

    @Override
    protected SSLServerSocketFactory engineGetServerSocketFactory() {
        return current().getServerSocketFactory();
    }

    @Override
    protected SSLSessionContext engineGetServerSessionContext() {
        return current().getServerSessionContext();
    }

    @Override
    protected SSLSessionContext engineGetClientSessionContext() {
        return current().getClientSessionContext();
    }

    @Override
    protected SSLParameters engineGetDefaultSSLParameters() {
        return current().getDefaultSSLParameters();
    }

    @Override
    protected SSLParameters engineGetSupportedSSLParameters() {
        return current().getSupportedSSLParameters();
    }
}
