package dev.cetera.config;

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
        flags.add(
                flag(
                        MemberSetting.CLUSTER_CA,
                        "",
                        SETTING,
                        "Path to the file of 'ceteractl ca init'. Enables mutual TLS with certificates that the member issues."));
        flags.add(flag(
                MemberSetting.CLUSTER_CA_SAN,
                "",
                SETTING,
                "Comma-separated host names and IP addresses for these certificates, besides those of the URLs."));
        flags.add(flag(
                MemberSetting.CLUSTER_CA_CERT_VALIDITY,
                "24h0m0s",
                SETTING,
                "Validity of these certificates. They are renewed after half of it."));
        for (var side : List.of(TlsSide.CLIENT, TlsSide.PEER)) {
            var who = side.role;
            flags.add(flag(
                    side.caFile,
                    "",
                    SERVED,
                    "Use --" + side.trustedCaFile.name() + " and --" + side.clientCertAuth.name() + " instead."));
            flags.add(flag(side.certFile, "", SERVED, "Path to the TLS certificate for " + who + " connections."));
            flags.add(flag(side.keyFile, "", SERVED, "Path to the TLS private key for " + who + " connections."));
            flags.add(flag(
                    side.clientCertFile,
                    "",
                    SETTING,
                    "Path to the certificate for outgoing " + who + " connections, if it differs from --"
                            + side.certFile.name() + "."));
            flags.add(flag(
                    side.clientKeyFile,
                    "",
                    SETTING,
                    "Path to the private key of --" + side.clientCertFile.name() + "."));
            flags.add(flag(
                    side.allowedHostname,
                    "",
                    SETTING,
                    "Comma-separated host names, one of which a " + who + " certificate must have as a SAN."));
            flags.add(flag(
                    side.clientCertAuth,
                    "false",
                    SERVED,
                    "Require a certificate from a trusted CA on incoming " + who + " connections."));
            flags.add(flag(
                    side.trustedCaFile,
                    "",
                    SERVED,
                    "Path to the trusted CA certificates for " + who + " connections."));
            flags.add(flag(
                    side.autoTls, "false", SERVED, "Generate a self-signed certificate for " + who + " connections."));
        }
        flags.add(flag(TlsSide.CLIENT.crlFile, "", SERVED, "Path to the revocation list for client certificates."));
        flags.add(flag(TlsSide.PEER.crlFile, "", SERVED, "Path to the revocation list for peer certificates."));
        flags.add(flag(
                MemberSetting.PEER_CERT_ALLOWED_CN,
                "",
                SERVED,
                "Comma-separated common names, one of which a peer certificate must have."));
        flags.add(flag(
                MemberSetting.PEER_SKIP_CLIENT_SAN_VERIFICATION,
                "false",
                SERVED,
                "Do not verify a peer's address against the SANs in its certificate."));
        flags.add(flag(
                MemberSetting.CIPHER_SUITES,
                "",
                SERVED,
                "Comma-separated TLS cipher suites, by Go's names; empty selects the defaults."));
        flags.add(flag(
                MemberSetting.CLIENT_CERT_ALLOWED_CN,
                "",
                SETTING,
                "Comma-separated common names, one of which a client certificate must have (a file key in etcd)."));
        flags.add(flag(MemberSetting.TLS_MIN_VERSION, "TLS1.2", SETTING, "Lowest TLS version: TLS1.2 or TLS1.3."));
        flags.add(flag(
                MemberSetting.TLS_MAX_VERSION,
                "",
                SETTING,
                "Highest TLS version: TLS1.2 or TLS1.3; empty means no limit."));
        flags.add(flag(
                MemberSetting.SELF_SIGNED_CERT_VALIDITY,
                "1",
                SETTING,
                "Validity of generated certificates, in years."));
        return List.copyOf(flags);
    }

    static List<FlagSpec> auth() {
        return List.of(
                flag(
                        MemberSetting.AUTH_TOKEN,
                        "simple",
                        SERVED,
                        "Token type: simple, or jwt,pub-key=FILE,priv-key=FILE,sign-method=RS256."),
                flag(
                        MemberSetting.AUTH_TOKEN_TTL,
                        "300",
                        SERVED,
                        "Time after which an unused simple token expires, in seconds."),
                flag(
                        MemberSetting.BCRYPT_COST,
                        "10",
                        SETTING,
                        "Cost of new password hashes, from 4 to 31; other values select the default."));
    }
}
