package dev.cetera.config;

import static dev.cetera.config.FlagSpec.Kind.BOOL;
import static dev.cetera.config.FlagSpec.Kind.DURATION;
import static dev.cetera.config.FlagSpec.Kind.LIST;
import static dev.cetera.config.FlagSpec.Kind.STRING;
import static dev.cetera.config.FlagSpec.Kind.UINT;
import static dev.cetera.config.FlagSpec.Support.IGNORED;
import static dev.cetera.config.FlagSpec.Support.REFUSED;
import static dev.cetera.config.FlagSpec.Support.REFUSED_AT_FIRST;
import static dev.cetera.config.FlagSpec.Support.SERVED;
import static dev.cetera.config.FlagSpec.choice;
import static dev.cetera.config.FlagSpec.flag;

import java.util.List;

/// The rows of [ServerFlags] for the v2 proxy and v3 discovery, which this version does not have. Stateless.
final class UnservedFlags {
    private UnservedFlags() {}

    static List<FlagSpec> proxy() {
        return List.of(
                choice("proxy", "off", REFUSED, "Mode of the v2 proxy", "off", "readonly", "on"),
                flag(
                        "proxy-failure-wait",
                        UINT,
                        "5000",
                        SERVED,
                        "Time before a failed endpoint is retried, in milliseconds."),
                flag(
                        "proxy-refresh-interval",
                        UINT,
                        "30000",
                        SERVED,
                        "Interval between endpoint refreshes, in milliseconds."),
                flag("proxy-dial-timeout", UINT, "1000", SERVED, "Dial timeout, in milliseconds."),
                flag("proxy-write-timeout", UINT, "5000", SERVED, "Write timeout, in milliseconds."),
                flag("proxy-read-timeout", UINT, "0", SERVED, "Read timeout, in milliseconds."));
    }

    static List<FlagSpec> discovery() {
        return List.of(
                flag(
                        "discovery-endpoints",
                        LIST,
                        "",
                        REFUSED_AT_FIRST,
                        "Comma-separated endpoints of the v3 discovery service."),
                flag(
                        "discovery-token",
                        STRING,
                        "",
                        REFUSED_AT_FIRST,
                        "Token of this cluster in the v3 discovery service."),
                flag("discovery-srv-name", STRING, "", IGNORED, "Suffix of the SRV service name for --discovery-srv."),
                flag("discovery-dial-timeout", DURATION, "2s", IGNORED, "Dial timeout of the discovery client."),
                flag("discovery-request-timeout", DURATION, "5s", IGNORED, "Request timeout of the discovery client."),
                flag("discovery-keepalive-time", DURATION, "2s", IGNORED, "Ping interval of the discovery client."),
                flag("discovery-keepalive-timeout", DURATION, "6s", IGNORED, "Ping timeout of the discovery client."),
                flag(
                        "discovery-insecure-transport",
                        BOOL,
                        "true",
                        IGNORED,
                        "Connect to the discovery service without TLS."),
                flag(
                        "discovery-insecure-skip-tls-verify",
                        BOOL,
                        "false",
                        IGNORED,
                        "Do not verify the discovery service's certificate."),
                flag("discovery-cert", STRING, "", IGNORED, "Path to the certificate of the discovery client."),
                flag("discovery-key", STRING, "", IGNORED, "Path to the private key of the discovery client."),
                flag("discovery-cacert", STRING, "", IGNORED, "Path to the CA certificates of the discovery service."),
                flag("discovery-user", STRING, "", IGNORED, "User name for the discovery service."),
                flag("discovery-password", STRING, "", IGNORED, "Password for the discovery service."));
    }
}
