package dev.cetera.config;

import static dev.cetera.config.FlagSpec.Kind.BOOL;
import static dev.cetera.config.FlagSpec.Kind.DURATION;
import static dev.cetera.config.FlagSpec.Kind.INT64;
import static dev.cetera.config.FlagSpec.Kind.LIST;
import static dev.cetera.config.FlagSpec.Kind.STRING;
import static dev.cetera.config.FlagSpec.Kind.UINT;
import static dev.cetera.config.FlagSpec.Kind.URLS;

import java.util.List;
import java.util.stream.Stream;

/// The flag tables of `cetera gateway` and `cetera grpc-proxy`, covering etcd 3.3 to 3.7. Stateless.
final class ProxyFlags {
    private ProxyFlags() {}

    static List<FlagSpec> gateway() {
        return withCommon(
                row("retry-delay", DURATION, "1m0s", "Time for which an endpoint is avoided after a failed dial."),
                row(
                        "trusted-ca-file",
                        STRING,
                        "",
                        "Path to the CA certificates that verify the targets of SRV records."));
    }

    static List<FlagSpec> grpcProxy() {
        return withCommon(
                row(
                        "endpoints-auto-sync-interval",
                        DURATION,
                        "0s",
                        "Interval at which the members' client URLs replace the endpoints; 0 disables it."),
                row(
                        "advertise-client-url",
                        STRING,
                        "127.0.0.1:23790",
                        "Address of this proxy in member lists and in its registration; empty lists the real members."),
                row("resolver-prefix", STRING, "", "Key prefix under which the proxies of a cluster register."),
                row("resolver-ttl", INT64, "0", "TTL of the registration, in seconds."),
                row("namespace", STRING, "", "Prefix that is added to all keys."),
                row("metrics-addr", URLS, "", "Additional URLs that serve /metrics and /health."),
                row("enable-pprof", BOOL, "false", "Serve profiles under /debug/pprof/."),
                row("data-dir", STRING, "default.proxy", "Directory for the certificate of --auto-tls."),
                row("max-send-bytes", INT64, "1572864", "Size limit of a request to a member."),
                row("max-recv-bytes", INT64, "2147483647", "Size limit of a response from a member."),
                row("max-concurrent-streams", UINT, "4294967295", "Concurrent streams on one client connection."),
                row("cert", STRING, "", "Path to the certificate that the proxy presents to members."),
                row("key", STRING, "", "Path to the private key of --cert."),
                row("cacert", STRING, "", "Path to the CA certificates that verify members."),
                row("insecure-skip-tls-verify", BOOL, "false", "Do not verify the certificates of members."),
                row("cert-file", STRING, "", "Path to the certificate that the proxy presents to clients."),
                row("key-file", STRING, "", "Path to the private key of --cert-file."),
                row(
                        "trusted-ca-file",
                        STRING,
                        "",
                        "Path to the CA certificates that verify clients, which must then present a certificate."),
                row("client-crl-file", STRING, "", "Path to the revocation list for client certificates."),
                row("auto-tls", BOOL, "false", "Serve TLS with a generated certificate."),
                row("self-signed-cert-validity", UINT, "1", "Validity of the generated certificate, in years."),
                row("listen-cipher-suites", LIST, "", "Comma-separated TLS cipher suites for clients."),
                row("tls-min-version", STRING, "TLS1.2", "Lowest TLS version for clients."),
                row("tls-max-version", STRING, "", "Highest TLS version for clients."),
                row(
                        "grpc-keepalive-min-time",
                        DURATION,
                        "5s",
                        "Shortest interval that is allowed between a client's pings."),
                row("grpc-keepalive-interval", DURATION, "2h0m0s", "Interval of pings to clients; 0 disables them."),
                row("grpc-keepalive-timeout", DURATION, "20s", "Timeout of a ping to a client; 0 disables pings."),
                row(
                        "dial-keepalive-time",
                        DURATION,
                        "0s",
                        "Silence after which a member is probed; 0 means 5s, with a timeout of 3s."),
                row("dial-keepalive-timeout", DURATION, "20s", "Timeout of a probe, if --dial-keepalive-time is set."),
                row("permit-without-stream", BOOL, "false", "Also probe connections without open calls."),
                row(
                        "experimental-serializable-ordering",
                        BOOL,
                        "false",
                        "Never serve a range at an older revision than an earlier response had."),
                FlagSpec.flag(
                        "experimental-leasing-prefix",
                        STRING,
                        "",
                        FlagSpec.Support.REFUSED,
                        "Key prefix of the leasing protocol."),
                row(
                        "experimental-enable-grpc-logging",
                        BOOL,
                        "false",
                        "Log the method, client and status of every call."),
                row("debug", BOOL, "false", "Log at debug level."));
    }

    private static List<FlagSpec> withCommon(FlagSpec... own) {
        var common = Stream.of(
                row("listen-addr", STRING, "127.0.0.1:23790", "Address to listen on, as host:port."),
                row("endpoints", LIST, "127.0.0.1:2379", "Comma-separated client endpoints of the members."),
                row("discovery-srv", STRING, "", "DNS domain whose SRV records list the endpoints."),
                row("discovery-srv-name", STRING, "", "Suffix of the SRV service name."),
                row("insecure-discovery", BOOL, "false", "Accept SRV targets without verifying their certificates."));
        return Stream.concat(common, Stream.of(own)).toList();
    }

    private static FlagSpec row(String name, FlagSpec.Kind kind, String fallback, String help) {
        return FlagSpec.flag(name, kind, fallback, FlagSpec.Support.SETTING, help);
    }
}
