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
    private static final ApplicationProtocolConfig BOTH = offering("h2", "http/1.1");
    private static final ApplicationProtocolConfig HTTP_1 = offering("http/1.1");
    private static final ApplicationProtocolConfig HTTP_2 = offering("h2");

    private SslContexts() {}

    private static ApplicationProtocolConfig offering(String... protocols) {
        return new ApplicationProtocolConfig(
                Protocol.ALPN, SelectorFailureBehavior.NO_ADVERTISE, SelectedListenerFailureBehavior.ACCEPT, protocols);
    }

    /// Returns whether clients must present a certificate.
    static boolean demandsCertificates(Config.Tls side) {
        return side.demand() || !side.authority().isEmpty();
    }

    static List<String> authorities(Config.Tls side) {
        return Stream.of(side.authority(), side.trust())
                .filter(file -> !file.isEmpty())
                .toList();
    }

    /// Returns all files that the settings refer to.
    static List<String> files(Config.Tls side) {
        var files = new ArrayList<>(authorities(side));
        Stream.of(side.certificate(), side.key(), side.revoked())
                .filter(file -> !file.isEmpty())
                .forEach(files::add);
        return files;
    }

    static RevocationList revocations(Config.Tls side) throws TlsException {
        return side.revoked().isEmpty() ? RevocationList.NONE : RevocationList.read(side.revoked());
    }

    static SslContext server(
            CertifiedKey certifiedKey, CaTrustManager caTrustManager, ClientAuth auth, TlsPolicy policy)
            throws TlsException {
        return server(certifiedKey, caTrustManager, auth, policy, BOTH);
    }

    static SslContext http1Server(
            CertifiedKey certifiedKey, CaTrustManager caTrustManager, ClientAuth auth, TlsPolicy policy)
            throws TlsException {
        return server(certifiedKey, caTrustManager, auth, policy, HTTP_1);
    }

    /// Avoids `SslContextBuilder.forServer`, whose first use initializes Bouncy Castle's provider for a self-test.
    private static SslContext server(
            CertifiedKey certifiedKey,
            CaTrustManager caTrustManager,
            ClientAuth auth,
            TlsPolicy policy,
            ApplicationProtocolConfig applications)
            throws TlsException {
        return build(policy, filter -> {
            var context = SSLContext.getInstance("TLS");
            context.init(
                    new KeyManager[] {new SingleCertKeyManager(certifiedKey)},
                    new TrustManager[] {caTrustManager},
                    null);
            var protocols = policy.protocols().toArray(String[]::new);
            return new JdkSslContext(context, false, policy.suites(), filter, applications, auth, protocols, false);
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
        var refused = new ArrayList<TlsException>();
        try {
            var context = factory.create((_, _, supported) -> {
                try {
                    return GoCiphers.toOffer(policy.suites(), supported).toArray(String[]::new);
                } catch (TlsException none) {
                    refused.add(none);
                    return supported.toArray(String[]::new);
                }
            });
            if (!refused.isEmpty()) {
                throw refused.getFirst();
            }
            return context;
        } catch (SSLException | GeneralSecurityException failed) {
            throw new TlsException("cannot use TLS (" + failed.getMessage() + ")", failed);
        }
    }
}
