package dev.cetera.embed;

import dev.cetera.config.Config;
import dev.cetera.config.MemberSetting;
import dev.cetera.config.TlsSide;
import dev.cetera.tls.AllowedNames;
import dev.cetera.tls.ServerTls;
import dev.cetera.tls.TlsPolicy;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Translates the TLS flags that are not part of [Config.Tls], and validates them with etcd's messages. Stateless.
final class TlsSettings {
    private TlsSettings() {}

    static TlsPolicy policy(Config config) throws IOException {
        var settings = config.settings();
        return TlsPolicy.of(
                config.security().cipherSuites(),
                settings.get(MemberSetting.TLS_MIN_VERSION),
                settings.get(MemberSetting.TLS_MAX_VERSION));
    }

    static boolean hasClusterCa(Config config) {
        return !config.settings().get(MemberSetting.CLUSTER_CA).isEmpty();
    }

    /// Returns whether the common name of a client's certificate is its user.
    static boolean identifiesClients(Config config) {
        return config.security().clients().demand() || hasClusterCa(config);
    }

    static AllowedNames clientNames(Config config) throws IOException {
        return allowedNames(
                config.settings().get(MemberSetting.CLIENT_CERT_ALLOWED_CN),
                config.settings().get(TlsSide.CLIENT.allowedHostname));
    }

    /// Returns the allowed peer names. etcd 3.3 reads the common name flag as one name, which may contain commas,
    /// and later releases read it as a list. Both readings are accepted.
    static AllowedNames peerNames(Config config) throws IOException {
        var flag = config.security().peerName();
        var commonNames = new ArrayList<>(List.of(flag.split(",", -1)));
        commonNames.add(flag);
        return allowedNames(
                commonNames.stream().filter(name -> !name.isEmpty()).distinct().toList(),
                config.settings().get(TlsSide.PEER.allowedHostname));
    }

    private static AllowedNames allowedNames(List<String> commonNames, List<String> hostnames) throws IOException {
        if (!commonNames.isEmpty() && !hostnames.isEmpty()) {
            throw new IOException("AllowedCNs and AllowedHostnames are mutually exclusive (cns=" + commonNames
                    + ", hostnames=" + hostnames + ")");
        }
        return new AllowedNames(commonNames, hostnames);
    }

    /// Returns the settings of a listener that does or does not require certificates.
    static Config.Tls forListener(Config.Tls tls, boolean requiresCertificates) {
        return new Config.Tls(
                tls.certificate(),
                tls.key(),
                tls.authority(),
                tls.trust(),
                tls.revoked(),
                requiresCertificates,
                tls.auto());
    }

    /// Returns the TLS settings for outgoing connections, with the separate client certificate if one is
    /// configured.
    static Config.Tls outgoingTls(Config config, TlsSide flags, Config.Tls tls) throws IOException {
        var certificate = config.settings().get(flags.clientCertFile);
        var key = config.settings().get(flags.clientKeyFile);
        if (tls.auto() || tls.isEmpty() || (certificate.isEmpty() && key.isEmpty())) {
            return tls;
        }
        if (certificate.isEmpty() || key.isEmpty()) {
            throw new IOException("ClientKeyFile and ClientCertFile must both be present or both absent: key: " + key
                    + ", cert: " + certificate + "]");
        }
        ServerTls.checkFiles(certificate, key);
        return new Config.Tls(certificate, key, tls.authority(), tls.trust(), tls.revoked(), tls.demand(), false);
    }
}
