package dev.cetera.tls;

import dev.cetera.config.Config;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.CipherSuiteFilter;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;

/// Builds Netty's `SslContext` objects, always on the JDK's TLS provider. Stateless.
final class SslContexts {
    private static final ApplicationProtocolConfig HTTP_1_AND_2 = alpnConfig("h2", "http/1.1");
    private static final ApplicationProtocolConfig HTTP_1 = alpnConfig("http/1.1");
    private static final ApplicationProtocolConfig HTTP_2 = alpnConfig("h2");

    private SslContexts() {}

    private static ApplicationProtocolConfig alpnConfig(String... protocols) {
        return new ApplicationProtocolConfig(
                Protocol.ALPN, SelectorFailureBehavior.NO_ADVERTISE, SelectedListenerFailureBehavior.ACCEPT, protocols);
    }

    static List<String> caFiles(Config.Tls tlsConfig) {
        return Stream.of(tlsConfig.authority(), tlsConfig.trust())
                .filter(file -> !file.isEmpty())
                .toList();
    }

    /// Returns the CA, certificate and key files.
    static List<String> files(Config.Tls tlsConfig) {
        var files = new ArrayList<>(caFiles(tlsConfig));
        Stream.of(tlsConfig.certificate(), tlsConfig.key())
                .filter(file -> !file.isEmpty())
                .forEach(files::add);
        return files;
    }

    /// Avoids `SslContextBuilder.forServer`, whose first use initializes Bouncy Castle's provider for a self-test.
    static SslContext server(
            CertifiedKey certifiedKey,
            CaTrustManager caTrustManager,
            ClientAuth auth,
            TlsPolicy policy,
            ServerTls.Protocols applicationProtocols)
            throws TlsException {
        var alpn = applicationProtocols == ServerTls.Protocols.HTTP_1 ? HTTP_1 : HTTP_1_AND_2;
        return build(policy, filter -> {
            var context = SSLContext.getInstance("TLS");
            context.init(
                    new KeyManager[] {new SingleCertKeyManager(certifiedKey)},
                    new TrustManager[] {caTrustManager},
                    null);
            var protocols = policy.protocols().toArray(String[]::new);
            return new JdkSslContext(context, false, policy.suites(), filter, alpn, auth, protocols, false);
        });
    }

    /// Returns a client context for the Raft transport, which uses HTTP/1.1 without ALPN.
    static SslContext client(SslContextBuilder builder, TlsPolicy policy) throws TlsException {
        return build(builder.applicationProtocolConfig(ApplicationProtocolConfig.DISABLED), policy);
    }

    static SslContext grpcClient(SslContextBuilder builder, TlsPolicy policy) throws TlsException {
        return build(builder.applicationProtocolConfig(HTTP_2), policy);
    }

    private static SslContext build(SslContextBuilder builder, TlsPolicy policy) throws TlsException {
        return build(
                policy,
                filter -> builder.sslProvider(SslProvider.JDK)
                        .protocols(policy.protocols())
                        .ciphers(policy.suites(), filter)
                        .build());
    }

    private interface Factory {
        SslContext create(CipherSuiteFilter filter) throws SSLException, GeneralSecurityException;
    }

    private static SslContext build(TlsPolicy policy, Factory factory) throws TlsException {
        var errors = new ArrayList<TlsException>();
        try {
            var context = factory.create((_, _, supported) -> {
                try {
                    return GoCiphers.enabledSuites(policy.suites(), supported).toArray(String[]::new);
                } catch (TlsException e) {
                    errors.add(e);
                    return supported.toArray(String[]::new);
                }
            });
            if (!errors.isEmpty()) {
                throw errors.getFirst();
            }
            return context;
        } catch (SSLException | GeneralSecurityException e) {
            throw new TlsException("cannot use TLS (" + e.getMessage() + ")", e);
        }
    }
}
