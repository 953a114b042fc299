package dev.cetera.config;

import static dev.cetera.config.FlagSpec.Kind.STRING;

import java.util.List;
import java.util.stream.Stream;

/// The flag tables of `cetera gateway` and `cetera grpc-proxy`, covering etcd 3.3 to 3.7. Stateless.
final class ProxyFlags {
    private ProxyFlags() {}

    static List<FlagSpec> gateway() {
        return withCommon(
                row(ProxySetting.RETRY_DELAY, "1m0s", "Time for which an endpoint is avoided after a failed dial."),
                row(
                        ProxySetting.TRUSTED_CA_FILE,
                        "",
                        "Path to the CA certificates that verify the targets of SRV records."));
    }

    static List<FlagSpec> grpcProxy() {
        return withCommon(
                row(
                        ProxySetting.ENDPOINTS_AUTO_SYNC_INTERVAL,
                        "0s",
                        "Interval at which the members' client URLs replace the endpoints; 0 disables it."),
                row(
                        ProxySetting.ADVERTISE_CLIENT_URL,
                        "127.0.0.1:23790",
                        "Address of this proxy in member lists and in its registration; empty lists the real members."),
                row(ProxySetting.RESOLVER_PREFIX, "", "Key prefix under which the proxies of a cluster register."),
                row(ProxySetting.RESOLVER_TTL, "0", "TTL of the registration, in seconds."),
                row(
                        ProxySetting.RESOLVER_USER,
                        "",
                        "User that registers and lists the proxies if authentication is on."),
                row(ProxySetting.RESOLVER_PASSWORD_FILE, "", "Path to a file with the password of --resolver-user."),
                row(ProxySetting.NAMESPACE, "", "Prefix that is added to all keys."),
                row(ProxySetting.METRICS_ADDR, "", "Additional URLs that serve /metrics and /health."),
                row(ProxySetting.ENABLE_PPROF, "false", "Serve profiles under /debug/pprof/."),
                row(ProxySetting.DATA_DIR, "default.proxy", "Directory for the certificate of --auto-tls."),
                row(ProxySetting.MAX_SEND_BYTES, "1572864", "Size limit of a request to a member."),
                row(ProxySetting.MAX_RECV_BYTES, "2147483647", "Size limit of a response from a member."),
                row(ProxySetting.MAX_CONCURRENT_STREAMS, "4294967295", "Concurrent streams on one client connection."),
                row(ProxySetting.CERT, "", "Path to the certificate that the proxy presents to members."),
                row(ProxySetting.KEY, "", "Path to the private key of --cert."),
                row(ProxySetting.CACERT, "", "Path to the CA certificates that verify members."),
                row(ProxySetting.INSECURE_SKIP_TLS_VERIFY, "false", "Do not verify the certificates of members."),
                row(ProxySetting.CERT_FILE, "", "Path to the certificate that the proxy presents to clients."),
                row(ProxySetting.KEY_FILE, "", "Path to the private key of --cert-file."),
                row(
                        ProxySetting.TRUSTED_CA_FILE,
                        "",
                        "Path to the CA certificates that verify clients, which must then present a certificate."),
                row(ProxySetting.CLIENT_CRL_FILE, "", "Path to the revocation list for client certificates."),
                row(ProxySetting.AUTO_TLS, "false", "Serve TLS with a generated certificate."),
                row(ProxySetting.SELF_SIGNED_CERT_VALIDITY, "1", "Validity of the generated certificate, in years."),
                row(ProxySetting.LISTEN_CIPHER_SUITES, "", "Comma-separated TLS cipher suites for clients."),
                row(ProxySetting.TLS_MIN_VERSION, "TLS1.2", "Lowest TLS version for clients."),
                row(ProxySetting.TLS_MAX_VERSION, "", "Highest TLS version for clients."),
                row(
                        ProxySetting.GRPC_KEEPALIVE_MIN_TIME,
                        "5s",
                        "Shortest interval that is allowed between a client's pings."),
                row(ProxySetting.GRPC_KEEPALIVE_INTERVAL, "2h0m0s", "Interval of pings to clients; 0 disables them."),
                row(ProxySetting.GRPC_KEEPALIVE_TIMEOUT, "20s", "Timeout of a ping to a client; 0 disables pings."),
                row(
                        ProxySetting.DIAL_KEEPALIVE_TIME,
                        "0s",
                        "Silence after which a member is probed; 0 means 5s, with a timeout of 3s."),
                row(ProxySetting.DIAL_KEEPALIVE_TIMEOUT, "20s", "Timeout of a probe, if --dial-keepalive-time is set."),
                row(ProxySetting.PERMIT_WITHOUT_STREAM, "false", "Also probe connections without open calls."),
                row(
                        ProxySetting.EXPERIMENTAL_SERIALIZABLE_ORDERING,
                        "false",
                        "Never serve a range at an older revision than an earlier response had."),
                FlagSpec.flag(
                        "experimental-leasing-prefix",
                        STRING,
                        "",
                        FlagSpec.Support.REFUSED,
                        "Key prefix of the leasing protocol."),
                row(
                        ProxySetting.EXPERIMENTAL_ENABLE_GRPC_LOGGING,
                        "false",
                        "Log the method, client and status of every call."),
                row(ProxySetting.DEBUG, "false", "Log at debug level."));
    }

    private static List<FlagSpec> withCommon(FlagSpec... own) {
        var common = Stream.of(
                row(ProxySetting.LISTEN_ADDR, "127.0.0.1:23790", "Address to listen on, as host:port."),
                row(ProxySetting.ENDPOINTS, "127.0.0.1:2379", "Comma-separated client endpoints of the members."),
                row(ProxySetting.DISCOVERY_SRV, "", "DNS domain whose SRV records list the endpoints."),
                row(ProxySetting.DISCOVERY_SRV_NAME, "", "Suffix of the SRV service name."),
                row(
                        ProxySetting.INSECURE_DISCOVERY,
                        "false",
                        "Accept SRV targets without verifying their certificates."));
        return Stream.concat(common, Stream.of(own)).toList();
    }

    private static FlagSpec row(Setting<?> setting, String fallback, String help) {
        return FlagSpec.flag(setting, fallback, FlagSpec.Support.SETTING, help);
    }
}
