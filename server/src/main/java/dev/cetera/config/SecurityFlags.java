package dev.cetera.config;

import static dev.cetera.config.FlagSpec.Kind.BOOL;
import static dev.cetera.config.FlagSpec.Kind.LIST;
import static dev.cetera.config.FlagSpec.Kind.STRING;
import static dev.cetera.config.FlagSpec.Kind.UINT;
import static dev.cetera.config.FlagSpec.Support.SERVED;
import static dev.cetera.config.FlagSpec.Support.SETTING;
import static dev.cetera.config.FlagSpec.flag;

import java.util.ArrayList;
import java.util.List;

/// The [ServerFlags] entries for TLS and authentication. Stateless.
final class SecurityFlags {
    private SecurityFlags() {}

    static List<FlagSpec> security() {
        var flags = new ArrayList<FlagSpec>();
        for (var side : List.of("", "peer-")) {
            var who = side.isEmpty() ? "client" : "peer";
            flags.add(flag(
                    side + "ca-file",
                    STRING,
                    "",
                    SERVED,
                    "Use --" + side + "trusted-ca-file and --" + side + "client-cert-auth instead."));
            flags.add(flag(
                    side + "cert-file",
                    STRING,
                    "",
                    SERVED,
                    "Path to the TLS certificate for " + who + " connections."));
            flags.add(flag(
                    side + "key-file", STRING, "", SERVED, "Path to the TLS private key for " + who + " connections."));
            flags.add(flag(
                    side + "client-cert-file",
                    STRING,
                    "",
                    SETTING,
                    "Path to the certificate for outgoing " + who + " connections, if it differs from --" + side
                            + "cert-file."));
            flags.add(flag(
                    side + "client-key-file",
                    STRING,
                    "",
                    SETTING,
                    "Path to the private key of --" + side + "client-cert-file."));
            flags.add(flag(
                    who + "-cert-allowed-hostname",
                    LIST,
                    "",
                    SETTING,
                    "Comma-separated host names, one of which a " + who + " certificate must have as a SAN."));
            flags.add(flag(
                    side + "client-cert-auth",
                    BOOL,
                    "false",
                    SERVED,
                    "Require a certificate from a trusted CA on incoming " + who + " connections."));
            flags.add(flag(
                    side + "trusted-ca-file",
                    STRING,
                    "",
                    SERVED,
                    "Path to the trusted CA certificates for " + who + " connections."));
            flags.add(flag(
                    side + "auto-tls",
                    BOOL,
                    "false",
                    SERVED,
                    "Generate a self-signed certificate for " + who + " connections."));
        }
        flags.add(flag("client-crl-file", STRING, "", SERVED, "Path to the revocation list for client certificates."));
        flags.add(flag("peer-crl-file", STRING, "", SERVED, "Path to the revocation list for peer certificates."));
        flags.add(flag(
                "peer-cert-allowed-cn",
                LIST,
                "",
                SERVED,
                "Comma-separated common names, one of which a peer certificate must have."));
        flags.add(flag(
                "peer-skip-client-san-verification",
                BOOL,
                "false",
                SERVED,
                "Do not verify a peer's address against the SANs in its certificate."));
        flags.add(flag(
                "cipher-suites",
                LIST,
                "",
                SERVED,
                "Comma-separated TLS cipher suites, by Go's names; empty selects the defaults."));
        flags.add(flag(
                "client-cert-allowed-cn",
                LIST,
                "",
                SETTING,
                "Comma-separated common names, one of which a client certificate must have (a file key in etcd)."));
        flags.add(flag("tls-min-version", STRING, "TLS1.2", SETTING, "Lowest TLS version: TLS1.2 or TLS1.3."));
        flags.add(flag(
                "tls-max-version",
                STRING,
                "",
                SETTING,
                "Highest TLS version: TLS1.2 or TLS1.3; empty means no limit."));
        flags.add(
                flag("self-signed-cert-validity", UINT, "1", SETTING, "Validity of generated certificates, in years."));
        return List.copyOf(flags);
    }

    static List<FlagSpec> auth() {
        return List.of(
                flag(
                        "auth-token",
                        STRING,
                        "simple",
                        SERVED,
                        "Token type: simple, or jwt,pub-key=FILE,priv-key=FILE,sign-method=RS256."),
                flag(
                        "auth-token-ttl",
                        UINT,
                        "300",
                        SERVED,
                        "Time after which an unused simple token expires, in seconds."),
                flag(
                        "bcrypt-cost",
                        UINT,
                        "10",
                        SETTING,
                        "Cost of new password hashes, from 4 to 31; other values select the default."));
    }
}
