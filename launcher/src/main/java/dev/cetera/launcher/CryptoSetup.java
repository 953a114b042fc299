package dev.cetera.launcher;

import dev.cetera.config.Config;
import dev.cetera.config.ProxySetting;
import dev.cetera.config.Settings;
import dev.cetera.config.Url;
import dev.cetera.crypto.NativeCrypto;
import dev.cetera.logs.Log;
import java.util.List;
import java.util.stream.Stream;

/// Installs [NativeCrypto] in a process that uses TLS. Another would only pay for loading it. Stateless.
final class CryptoSetup {
    private static final Log LOG = Log.of("etcdmain");

    private CryptoSetup() {}

    static void forMember(Config config) {
        var addresses = config.addresses();
        if (Stream.of(addresses.listenClient(), addresses.listenPeer(), addresses.listenMetrics())
                .flatMap(List::stream)
                .anyMatch(Url::isSecure)) {
            install();
        }
    }

    static void forGrpcProxy(Settings flags) {
        if (flags.get(ProxySetting.AUTO_TLS)
                || Stream.of(ProxySetting.CERT_FILE, ProxySetting.CERT, ProxySetting.CACERT)
                        .anyMatch(file -> !flags.get(file).isEmpty())) {
            install();
        }
    }

    private static void install() {
        NativeCrypto.install(NativeCrypto.Scope.SIGNATURES_AND_CIPHER)
                .ifPresent(reason -> LOG.info("cannot load the native cryptography provider (" + reason
                        + "); using the JDK's, whose first TLS handshakes are slower"));
    }
}
