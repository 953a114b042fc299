package dev.cetera.config;

import static dev.cetera.config.FlagSpec.Kind.BOOL;
import static dev.cetera.config.FlagSpec.Kind.DURATION;
import static dev.cetera.config.FlagSpec.Kind.LIST;
import static dev.cetera.config.FlagSpec.Kind.STRING;
import static dev.cetera.config.FlagSpec.Support.SETTING;
import static dev.cetera.config.FlagSpec.flag;

import java.util.List;

/// The [ServerFlags] entries for the discovery options added after etcd 3.3. Stateless.
final class DiscoveryFlags {
    private DiscoveryFlags() {}

    static List<FlagSpec> discovery() {
        return List.of(
                flag(
                        "discovery-endpoints",
                        LIST,
                        "",
                        SETTING,
                        "Comma-separated endpoints of the v3 discovery service."),
                flag("discovery-token", STRING, "", SETTING, "Token of this cluster in the v3 discovery service."),
                flag("discovery-srv-name", STRING, "", SETTING, "Suffix of the SRV service name for --discovery-srv."),
                flag("discovery-dial-timeout", DURATION, "2s", SETTING, "Dial timeout of the discovery client."),
                flag("discovery-request-timeout", DURATION, "5s", SETTING, "Request timeout of the discovery client."),
                flag("discovery-keepalive-time", DURATION, "2s", SETTING, "Ping interval of the discovery client."),
                flag("discovery-keepalive-timeout", DURATION, "6s", SETTING, "Ping timeout of the discovery client."),
                flag(
                        "discovery-insecure-transport",
                        BOOL,
                        "true",
                        SETTING,
                        "Connect to the discovery service without TLS."),
                flag(
                        "discovery-insecure-skip-tls-verify",
                        BOOL,
                        "false",
                        SETTING,
                        "Do not verify the discovery service's certificate."),
                flag("discovery-cert", STRING, "", SETTING, "Path to the certificate of the discovery client."),
                flag("discovery-key", STRING, "", SETTING, "Path to the private key of the discovery client."),
                flag("discovery-cacert", STRING, "", SETTING, "Path to the CA certificates of the discovery service."),
                flag("discovery-user", STRING, "", SETTING, "User name for the discovery service."),
                flag("discovery-password", STRING, "", SETTING, "Password for the discovery service."));
    }
}
