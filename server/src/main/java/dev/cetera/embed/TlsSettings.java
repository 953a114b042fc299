package dev.cetera.embed;

import dev.cetera.config.Config;
import dev.cetera.tls.AllowedNames;
import dev.cetera.tls.ServerTls;
import dev.cetera.tls.TlsPolicy;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Translates the TLS flags that have no place in [Config.Tls], and checks them with etcd's messages. Stateless.
final class TlsSettings {
    private TlsSettings() {}

    static TlsPolicy policy(Config config) throws IOException {
        var settings = config.settings();
        return TlsPolicy.of(
                config.security().cipherSuites(), settings.text("tls-min-version"), settings.text("tls-max-version"));
    }

    static AllowedNames clientNames(Config config) throws IOException {
        return names(
                config.settings().list("client-cert-allowed-cn"),
                config.settings().list("client-cert-allowed-hostname"));
    }

    /// etcd 3.3 takes the flag as one name, which may contain commas. Later releases take a list. Both match.
    static AllowedNames peerNames(Config config) throws IOException {
        var flag = config.security().peerName();
        var commonNames = new ArrayList<>(List.of(flag.split(",", -1)));
        commonNames.add(flag);
        return names(
                commonNames.stream().filter(name -> !name.isEmpty()).distinct().toList(),
                config.settings().list("peer-cert-allowed-hostname"));
    }

    private static AllowedNames names(List<String> commonNames, List<String> hostnames) throws IOException {
        if (!commonNames.isEmpty() && !hostnames.isEmpty()) {
            throw new IOException("AllowedCNs and AllowedHostnames are mutually exclusive (cns=" + commonNames
                    + ", hostnames=" + hostnames + ")");
        }
        return new AllowedNames(commonNames, hostnames);
    }

    /// Returns a side that requires certificates if it has a trusted CA. The releases that restrict names always do;
    /// otherwise the restriction could be avoided by showing no certificate.
    static Config.Tls enforcing(Config.Tls side) {
        return side.trust().isEmpty()
                ? side
                : new Config.Tls(
                        side.certificate(),
                        side.key(),
                        side.authority(),
                        side.trust(),
                        side.revoked(),
                        true,
                        side.auto());
    }

    /// Returns the side for outgoing connections, which has the separate client certificate if one is given.
    ///
    /// @param prefix of the flags: `peer-` or nothing
    static Config.Tls outgoing(Config config, String prefix, Config.Tls side) throws IOException {
        var certificate = config.settings().text(prefix + "client-cert-file");
        var key = config.settings().text(prefix + "client-key-file");
        if (side.auto() || side.isEmpty() || (certificate.isEmpty() && key.isEmpty())) {
            return side;
        }
        if (certificate.isEmpty() || key.isEmpty()) {
            throw new IOException("ClientKeyFile and ClientCertFile must both be present or both absent: key: " + key
                    + ", cert: " + certificate + "]");
        }
        ServerTls.checkFiles(certificate, key);
        return new Config.Tls(certificate, key, side.authority(), side.trust(), side.revoked(), side.demand(), false);
    }
}
