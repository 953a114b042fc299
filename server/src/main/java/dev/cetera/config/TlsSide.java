package dev.cetera.config;

import java.util.List;

/// The TLS flags that a member has once for clients and once for peers. As in [MemberSetting], a flag is public if
/// [Settings] holds its value. Immutable.
public final class TlsSide {
    public static final TlsSide CLIENT = new TlsSide("client", "");
    public static final TlsSide PEER = new TlsSide("peer", "peer-");

    public final Setting<String> clientCertFile;
    public final Setting<String> clientKeyFile;
    public final Setting<List<String>> allowedHostname;
    final Setting<String> caFile;
    final Setting<String> certFile;
    final Setting<String> keyFile;
    final Setting<Boolean> clientCertAuth;
    final Setting<String> trustedCaFile;
    final Setting<Boolean> autoTls;
    final Setting<String> crlFile;
    /// `client` or `peer`.
    final String role;

    private TlsSide(String role, String prefix) {
        this.role = role;
        clientCertFile = Setting.text(prefix + "client-cert-file");
        clientKeyFile = Setting.text(prefix + "client-key-file");
        allowedHostname = Setting.list(role + "-cert-allowed-hostname");
        caFile = Setting.text(prefix + "ca-file");
        certFile = Setting.text(prefix + "cert-file");
        keyFile = Setting.text(prefix + "key-file");
        clientCertAuth = Setting.bool(prefix + "client-cert-auth");
        trustedCaFile = Setting.text(prefix + "trusted-ca-file");
        autoTls = Setting.bool(prefix + "auto-tls");
        crlFile = Setting.text(role + "-crl-file");
    }
}
