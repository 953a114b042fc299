package dev.cetera.config;

import java.time.Duration;
import java.util.List;

/// The names and types of the flags of `cetera gateway` and `cetera grpc-proxy`. [ProxyFlags] adds their defaults and
/// descriptions. Stateless.
public final class ProxySetting {
    public static final Setting<Duration> RETRY_DELAY = Setting.duration("retry-delay");
    public static final Setting<String> TRUSTED_CA_FILE = Setting.text("trusted-ca-file");
    public static final Setting<Duration> ENDPOINTS_AUTO_SYNC_INTERVAL =
            Setting.duration("endpoints-auto-sync-interval");
    public static final Setting<String> ADVERTISE_CLIENT_URL = Setting.text("advertise-client-url");
    public static final Setting<String> RESOLVER_PREFIX = Setting.text("resolver-prefix");
    public static final Setting<Long> RESOLVER_TTL = Setting.signed("resolver-ttl");
    public static final Setting<String> RESOLVER_USER = Setting.text("resolver-user");
    public static final Setting<String> RESOLVER_PASSWORD_FILE = Setting.text("resolver-password-file");
    public static final Setting<String> NAMESPACE = Setting.text("namespace");
    public static final Setting<List<Url>> METRICS_ADDR = Setting.urls("metrics-addr");
    public static final Setting<Boolean> ENABLE_PPROF = Setting.bool("enable-pprof");
    public static final Setting<String> DATA_DIR = Setting.text("data-dir");
    public static final Setting<Long> MAX_SEND_BYTES = Setting.signed("max-send-bytes");
    public static final Setting<Long> MAX_RECV_BYTES = Setting.signed("max-recv-bytes");
    public static final Setting<Long> MAX_CONCURRENT_STREAMS = Setting.unsigned("max-concurrent-streams");
    public static final Setting<String> CERT = Setting.text("cert");
    public static final Setting<String> KEY = Setting.text("key");
    public static final Setting<String> CACERT = Setting.text("cacert");
    public static final Setting<Boolean> INSECURE_SKIP_TLS_VERIFY = Setting.bool("insecure-skip-tls-verify");
    public static final Setting<String> CERT_FILE = Setting.text("cert-file");
    public static final Setting<String> KEY_FILE = Setting.text("key-file");
    public static final Setting<String> CLIENT_CRL_FILE = Setting.text("client-crl-file");
    public static final Setting<Boolean> AUTO_TLS = Setting.bool("auto-tls");
    public static final Setting<Long> SELF_SIGNED_CERT_VALIDITY = Setting.unsigned("self-signed-cert-validity");
    public static final Setting<List<String>> LISTEN_CIPHER_SUITES = Setting.list("listen-cipher-suites");
    public static final Setting<String> TLS_MIN_VERSION = Setting.text("tls-min-version");
    public static final Setting<String> TLS_MAX_VERSION = Setting.text("tls-max-version");
    public static final Setting<Duration> GRPC_KEEPALIVE_MIN_TIME = Setting.duration("grpc-keepalive-min-time");
    public static final Setting<Duration> GRPC_KEEPALIVE_INTERVAL = Setting.duration("grpc-keepalive-interval");
    public static final Setting<Duration> GRPC_KEEPALIVE_TIMEOUT = Setting.duration("grpc-keepalive-timeout");
    public static final Setting<Duration> DIAL_KEEPALIVE_TIME = Setting.duration("dial-keepalive-time");
    public static final Setting<Duration> DIAL_KEEPALIVE_TIMEOUT = Setting.duration("dial-keepalive-timeout");
    public static final Setting<Boolean> PERMIT_WITHOUT_STREAM = Setting.bool("permit-without-stream");
    public static final Setting<Boolean> EXPERIMENTAL_SERIALIZABLE_ORDERING =
            Setting.bool("experimental-serializable-ordering");
    public static final Setting<Boolean> EXPERIMENTAL_ENABLE_GRPC_LOGGING =
            Setting.bool("experimental-enable-grpc-logging");
    public static final Setting<Boolean> DEBUG = Setting.bool("debug");
    public static final Setting<String> LISTEN_ADDR = Setting.text("listen-addr");
    public static final Setting<List<String>> ENDPOINTS = Setting.list("endpoints");
    public static final Setting<String> DISCOVERY_SRV = Setting.text("discovery-srv");
    public static final Setting<String> DISCOVERY_SRV_NAME = Setting.text("discovery-srv-name");
    public static final Setting<Boolean> INSECURE_DISCOVERY = Setting.bool("insecure-discovery");

    private ProxySetting() {}
}
