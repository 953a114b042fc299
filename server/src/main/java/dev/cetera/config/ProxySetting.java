package dev.cetera.config;

import static dev.cetera.config.FlagSpec.Support.UNSUPPORTED;

import java.time.Duration;
import java.util.List;

/// The flags of `cetera gateway` and `cetera grpc-proxy` in etcd 3.3 to 3.7, in the order of `--help`. Immutable once
/// initialized.
public final class ProxySetting {
    private static final FlagGroup COMMON = new FlagGroup();
    public static final Setting<String> LISTEN_ADDR =
            COMMON.text("listen-addr", "127.0.0.1:23790", "Address to listen on, as host:port.");
    public static final Setting<List<String>> ENDPOINTS =
            COMMON.list("endpoints", "127.0.0.1:2379", "Comma-separated client endpoints of the members.");
    public static final Setting<String> DISCOVERY_SRV =
            COMMON.text("discovery-srv", "", "DNS domain whose SRV records list the endpoints.");
    public static final Setting<String> DISCOVERY_SRV_NAME =
            COMMON.text("discovery-srv-name", "", "Suffix of the SRV service name.");
    public static final Setting<Boolean> INSECURE_DISCOVERY =
            COMMON.bool("insecure-discovery", "false", "Accept SRV targets without verifying their certificates.");

    static final FlagGroup GATEWAY = new FlagGroup().include(COMMON.flags());
    public static final Setting<Duration> RETRY_DELAY =
            GATEWAY.duration("retry-delay", "1m0s", "Time for which an endpoint is avoided after a failed dial.");
    public static final Setting<String> GATEWAY_TRUSTED_CA_FILE =
            GATEWAY.text("trusted-ca-file", "", "Path to the CA certificates that verify the targets of SRV records.");

    static final FlagGroup GRPC_PROXY = new FlagGroup().include(COMMON.flags());
    public static final Setting<Duration> ENDPOINTS_AUTO_SYNC_INTERVAL = GRPC_PROXY.duration(
            "endpoints-auto-sync-interval",
            "0s",
            "Interval at which the members' client URLs replace the endpoints; 0 disables it.");
    public static final Setting<String> ADVERTISE_CLIENT_URL = GRPC_PROXY.text(
            "advertise-client-url",
            "127.0.0.1:23790",
            "Address of this proxy in member lists and in its registration; empty lists the real members.");
    public static final Setting<String> RESOLVER_PREFIX =
            GRPC_PROXY.text("resolver-prefix", "", "Key prefix under which the proxies of a cluster register.");
    public static final Setting<Long> RESOLVER_TTL =
            GRPC_PROXY.signed("resolver-ttl", "0", "TTL of the registration, in seconds.");
    public static final Setting<String> RESOLVER_USER =
            GRPC_PROXY.text("resolver-user", "", "User that registers and lists the proxies if authentication is on.");
    public static final Setting<String> RESOLVER_PASSWORD_FILE =
            GRPC_PROXY.text("resolver-password-file", "", "Path to a file with the password of --resolver-user.");
    public static final Setting<String> NAMESPACE =
            GRPC_PROXY.text("namespace", "", "Prefix that is added to all keys.");
    public static final Setting<List<Url>> METRICS_ADDR =
            GRPC_PROXY.urls("metrics-addr", "", "Additional URLs that serve /metrics and /health.");
    public static final Setting<Boolean> ENABLE_PPROF =
            GRPC_PROXY.bool("enable-pprof", "false", "Serve profiles under /debug/pprof/.");
    public static final Setting<String> DATA_DIR =
            GRPC_PROXY.text("data-dir", "default.proxy", "Directory for the certificate of --auto-tls.");
    public static final Setting<Long> MAX_SEND_BYTES =
            GRPC_PROXY.signed("max-send-bytes", "1572864", "Size limit of a request to a member.");
    public static final Setting<Long> MAX_RECV_BYTES =
            GRPC_PROXY.signed("max-recv-bytes", "2147483647", "Size limit of a response from a member.");
    public static final Setting<Long> MAX_CONCURRENT_STREAMS =
            GRPC_PROXY.unsigned("max-concurrent-streams", "4294967295", "Concurrent streams on one client connection.");
    public static final Setting<String> CERT =
            GRPC_PROXY.text("cert", "", "Path to the certificate that the proxy presents to members.");
    public static final Setting<String> KEY = GRPC_PROXY.text("key", "", "Path to the private key of --cert.");
    public static final Setting<String> CACERT =
            GRPC_PROXY.text("cacert", "", "Path to the CA certificates that verify members.");
    public static final Setting<Boolean> INSECURE_SKIP_TLS_VERIFY =
            GRPC_PROXY.bool("insecure-skip-tls-verify", "false", "Do not verify the certificates of members.");
    public static final Setting<String> CERT_FILE =
            GRPC_PROXY.text("cert-file", "", "Path to the certificate that the proxy presents to clients.");
    public static final Setting<String> KEY_FILE =
            GRPC_PROXY.text("key-file", "", "Path to the private key of --cert-file.");
    public static final Setting<String> TRUSTED_CA_FILE = GRPC_PROXY.text(
            "trusted-ca-file",
            "",
            "Path to the CA certificates that verify clients, which must then present a certificate.");
    public static final Setting<String> CLIENT_CRL_FILE =
            GRPC_PROXY.text("client-crl-file", "", "Path to the revocation list for client certificates.");
    public static final Setting<Boolean> AUTO_TLS =
            GRPC_PROXY.bool("auto-tls", "false", "Serve TLS with a generated certificate.");
    public static final Setting<Long> SELF_SIGNED_CERT_VALIDITY =
            GRPC_PROXY.unsigned("self-signed-cert-validity", "1", "Validity of the generated certificate, in years.");
    public static final Setting<List<String>> LISTEN_CIPHER_SUITES =
            GRPC_PROXY.list("listen-cipher-suites", "", "Comma-separated TLS cipher suites for clients.");
    public static final Setting<String> TLS_MIN_VERSION =
            GRPC_PROXY.text("tls-min-version", "TLS1.2", "Lowest TLS version for clients.");
    public static final Setting<String> TLS_MAX_VERSION =
            GRPC_PROXY.text("tls-max-version", "", "Highest TLS version for clients.");
    public static final Setting<Duration> GRPC_KEEPALIVE_MIN_TIME = GRPC_PROXY.duration(
            "grpc-keepalive-min-time", "5s", "Shortest interval that is allowed between a client's pings.");
    public static final Setting<Duration> GRPC_KEEPALIVE_INTERVAL =
            GRPC_PROXY.duration("grpc-keepalive-interval", "2h0m0s", "Interval of pings to clients; 0 disables them.");
    public static final Setting<Duration> GRPC_KEEPALIVE_TIMEOUT =
            GRPC_PROXY.duration("grpc-keepalive-timeout", "20s", "Timeout of a ping to a client; 0 disables pings.");
    public static final Setting<Duration> DIAL_KEEPALIVE_TIME = GRPC_PROXY.duration(
            "dial-keepalive-time", "0s", "Silence after which a member is probed; 0 means 5s, with a timeout of 3s.");
    public static final Setting<Duration> DIAL_KEEPALIVE_TIMEOUT = GRPC_PROXY.duration(
            "dial-keepalive-timeout", "20s", "Timeout of a probe, if --dial-keepalive-time is set.");
    public static final Setting<Boolean> PERMIT_WITHOUT_STREAM =
            GRPC_PROXY.bool("permit-without-stream", "false", "Also probe connections without open calls.");
    public static final Setting<Boolean> EXPERIMENTAL_SERIALIZABLE_ORDERING = GRPC_PROXY.bool(
            "experimental-serializable-ordering",
            "false",
            "Never serve a range at an older revision than an earlier response had.");
    static final Setting<String> EXPERIMENTAL_LEASING_PREFIX = GRPC_PROXY
            .withSupport(UNSUPPORTED)
            .text("experimental-leasing-prefix", "", "Key prefix of the leasing protocol.");
    public static final Setting<Boolean> EXPERIMENTAL_ENABLE_GRPC_LOGGING = GRPC_PROXY.bool(
            "experimental-enable-grpc-logging", "false", "Log the method, client and status of every call.");
    public static final Setting<Boolean> DEBUG = GRPC_PROXY.bool("debug", "false", "Log at debug level.");

    private ProxySetting() {}
}
