package dev.cetera.config;

import java.util.List;
import java.util.stream.Stream;

/// The TLS flags that a member has once for clients and once for peers. As in [MemberSetting], a flag is public if
/// [Settings] holds its value. Immutable.
public final class TlsSide {
    public static final TlsSide CLIENT = new TlsSide("client", "");
    public static final TlsSide PEER = new TlsSide("peer", "peer-");

    public final Setting<String> clientCertFile;
    public final Setting<String> clientKeyFile;
    public final Setting<List<String>> allowedHostname;
    /// `client` or `peer`.
    final String role;

    final Setting<String> caFile;
    final Setting<String> certFile;
    final Setting<String> keyFile;
    final Setting<Boolean> clientCertAuth;
    final Setting<String> trustedCaFile;
    final Setting<Boolean> autoTls;
    final Setting<String> crlFile;
    private final FlagGroup group = new FlagGroup();
    /// `--help` lists the revocation lists of both sides last.
    private final FlagGroup crlGroup = new FlagGroup();

    private TlsSide(String role, String prefix) {
        this.role = role;
        var connections = role + " connections";
        caFile = group.text(
                prefix + "ca-file",
                "",
                "Use --" + prefix + "trusted-ca-file and --" + prefix + "client-cert-auth instead.");
        certFile = group.text(prefix + "cert-file", "", "Path to the TLS certificate for " + connections + ".");
        keyFile = group.text(prefix + "key-file", "", "Path to the TLS private key for " + connections + ".");
        clientCertFile = group.text(
                prefix + "client-cert-file",
                "",
                "Path to the certificate for outgoing " + connections + ", if it differs from --" + certFile.name()
                        + ".");
        clientKeyFile = group.text(
                prefix + "client-key-file", "", "Path to the private key of --" + clientCertFile.name() + ".");
        allowedHostname = group.list(
                role + "-cert-allowed-hostname",
                "",
                "Comma-separated host names, one of which a " + role + " certificate must have as a SAN.");
        clientCertAuth = group.bool(
                prefix + "client-cert-auth",
                "false",
                "Require a certificate from a trusted CA on incoming " + connections + ".");
        trustedCaFile = group.text(
                prefix + "trusted-ca-file", "", "Path to the trusted CA certificates for " + connections + ".");
        autoTls =
                group.bool(prefix + "auto-tls", "false", "Generate a self-signed certificate for " + connections + ".");
        crlFile = crlGroup.text(role + "-crl-file", "", "Path to the revocation list for " + role + " certificates.");
    }

    /// Returns the flags of both sides, in the order of `--help`.
    static List<FlagSpec> flags() {
        return Stream.of(CLIENT.group, PEER.group, CLIENT.crlGroup, PEER.crlGroup)
                .flatMap(part -> part.flags().stream())
                .toList();
    }
}
