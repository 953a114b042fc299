package dev.cetera.tls;

import dev.cetera.config.Config;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;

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

    /// Whether others must show a certificate.
    static boolean demandsCertificates(Config.Tls side) {
        return side.demand() || !side.authority().isEmpty();
    }

    static List<String> authorities(Config.Tls side) {
        return Stream.of(side.authority(), side.trust())
                .filter(file -> !file.isEmpty())
                .toList();
    }

    /// Every file that this side is made of.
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
        return build(server(certifiedKey, caTrustManager, auth).applicationProtocolConfig(BOTH), policy);
    }

    static SslContext http1Server(
            CertifiedKey certifiedKey, CaTrustManager caTrustManager, ClientAuth auth, TlsPolicy policy)
            throws TlsException {
        return build(server(certifiedKey, caTrustManager, auth).applicationProtocolConfig(HTTP_1), policy);
    }

    private static SslContextBuilder server(CertifiedKey certifiedKey, CaTrustManager caTrustManager, ClientAuth auth) {
        return SslContextBuilder.forServer(new SingleCertKeyManager(certifiedKey))
                .trustManager(caTrustManager)
                .clientAuth(auth);
    }

    /// For raft's own requests, which are HTTP/1.1 and don't say so.
    static SslContext client(SslContextBuilder builder, TlsPolicy policy) throws TlsException {
        return build(builder.applicationProtocolConfig(ApplicationProtocolConfig.DISABLED), policy);
    }

    static SslContext grpcClient(SslContextBuilder builder, TlsPolicy policy) throws TlsException {
        return build(builder.applicationProtocolConfig(HTTP_2), policy);
    }

    private static SslContext build(SslContextBuilder builder, TlsPolicy policy) throws TlsException {
        var refused = new ArrayList<TlsException>();
        try {
            var context = builder.sslProvider(SslProvider.JDK)
                    .protocols(policy.protocols())
                    .ciphers(policy.suites(), (wanted, _, supported) -> {
                        var names = new ArrayList<String>();
                        wanted.forEach(names::add);
                        try {
                            return GoCiphers.toOffer(names, supported).toArray(String[]::new);
                        } catch (TlsException none) {
                            refused.add(none);
                            return supported.toArray(String[]::new);
                        }
                    })
                    .build();
            if (!refused.isEmpty()) {
                throw refused.getFirst();
            }
            return context;
        } catch (SSLException failed) {
            throw new TlsException("cannot use TLS (" + failed.getMessage() + ")", failed);
        }
    }
}
