package dev.cetera.embed;

import dev.cetera.config.Config;
import dev.cetera.config.MemberSetting;
import dev.cetera.config.Url;
import dev.cetera.net.EventLoops;
import dev.cetera.tls.ServerTls;
import dev.cetera.tls.TlsException;
import dev.cetera.token.TokenOptions;
import java.io.IOException;

/// Loads the TLS and token files as a start does, for `--check-config`. It binds no port, and neither reads nor writes
/// the data directory, so it can run beside the member. Not part of the embedding API. Stateless.
public final class ConfigCheck {
    private ConfigCheck() {}

    /// Throws the error that a start would end with, if the settings or their files are unusable. An unreadable
    /// CRL counts too.
    public static void run(Config config) throws IOException {
        PathCheck.run(config);
        var security = config.security();
        boolean isMember = config.settings().get(MemberSetting.PROXY).equals("off");
        if (isMember) {
            var _ = TokenOptions.createProvider(security.token(), security.tokenSeconds(), System::nanoTime);
            if (config.addresses().listenPeer().stream().anyMatch(Url::isSecure)) {
                checkCrl(security.peers());
            }
        }
        checkCrl(security.clients());
        try (var eventLoops = EventLoops.create()) {
            var listeners = Listeners.withoutDirectory(config, eventLoops);
            if (!isGenerated(config.security().peers())) {
                var _ = listeners.peerDialTls();
                if (isMember) {
                    var _ = listeners.peerAddresses();
                }
            }
            if (!isGenerated(config.security().clients())) {
                var _ = listeners.clientAddresses();
                if (isMember) {
                    for (var url : config.addresses().listenMetrics()) {
                        var _ = listeners.metricsAddress(url);
                    }
                }
            }
        }
    }

    /// A running member keeps the last readable CRL, but a new one would reject every certificate.
    private static void checkCrl(Config.Tls tls) throws IOException {
        ServerTls.checkCrlIsUndamaged(tls.revoked());
        try {
            ServerTls.checkCrlIsReadable(tls.revoked());
        } catch (TlsException e) {
            throw new IOException(
                    "the member would reject every certificate until its CRL is readable: " + e.getMessage(), e);
        }
    }

    private static boolean isGenerated(Config.Tls tls) {
        return tls.auto() && tls.isEmpty();
    }
}
