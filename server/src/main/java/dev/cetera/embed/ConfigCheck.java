package dev.cetera.embed;

import dev.cetera.config.Config;
import dev.cetera.config.MemberSetting;
import dev.cetera.net.EventLoops;
import java.io.IOException;

/// Loads the TLS files as a start does, for `--check-config`. It binds no port, and neither reads nor writes the data
/// directory, so it can run beside the member. Not part of the embedding API. Stateless.
public final class ConfigCheck {
    private ConfigCheck() {}

    /// Throws the error that a start would end with, if the TLS settings or their files are unusable.
    public static void run(Config config) throws IOException {
        try (var eventLoops = EventLoops.create()) {
            var listeners = Listeners.withoutDirectory(config, eventLoops);
            boolean isMember = config.settings().get(MemberSetting.PROXY).equals("off");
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

    private static boolean isGenerated(Config.Tls tls) {
        return tls.auto() && tls.isEmpty();
    }
}
