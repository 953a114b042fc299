package dev.cetera.version;

import java.util.List;

/// The server flags that only some releases of Go etcd accept, as of the last patch of each minor version. Go etcd
/// exits on an unknown flag; Cetera accepts them all.
public final class ReleaseFlags {
    /// Flags that exist from the minor version `firstMinor` to `lastMinor` of etcd 3.
    private record Row(int firstMinor, int lastMinor, String names) {
        boolean has(String flag) {
            return List.of(names.split("\\s+", -1)).contains(flag);
        }
    }

    private static final int LATEST = Integer.MAX_VALUE;

    private static final List<Row> ROWS = List.of(
            new Row(0, 3, "ca-file peer-ca-file"),
            new Row(0, 4, "debug log-output log-package-levels"),
            new Row(0, 5, """
                    enable-v2 experimental-enable-v2v3 proxy proxy-dial-timeout proxy-failure-wait proxy-read-timeout
                    proxy-refresh-interval proxy-write-timeout"""),
            new Row(0, 6, """
                    discovery discovery-proxy experimental-corrupt-check-time experimental-initial-corrupt-check
                    experimental-peer-skip-client-san-verification"""),
            new Row(4, 4, "experimental-backend-bbolt-freelist-type next-cluster-version-compatible"),
            new Row(4, 6, """
                    experimental-compaction-batch-limit experimental-enable-lease-checkpoint
                    experimental-enable-lease-checkpoint-persist experimental-warning-apply-duration
                    experimental-watch-progress-notify-interval"""),
            new Row(4, LATEST, """
                    backend-batch-interval backend-batch-limit bcrypt-cost client-cert-allowed-hostname
                    discovery-srv-name enable-grpc-gateway host-whitelist listen-client-http-urls log-level log-outputs
                    logger max-concurrent-streams peer-cert-allowed-hostname pre-vote tls-max-version tls-min-version
                    unsafe-no-fsync"""),
            new Row(5, 6, """
                    experimental-bootstrap-defrag-threshold-megabytes experimental-compact-hash-check-enabled
                    experimental-compact-hash-check-time experimental-compaction-sleep-interval
                    experimental-distributed-tracing-address experimental-distributed-tracing-instance-id
                    experimental-distributed-tracing-sampling-rate experimental-distributed-tracing-service-name
                    experimental-downgrade-check-time experimental-enable-distributed-tracing experimental-memory-mlock
                    experimental-snapshot-catchup-entries experimental-stop-grpc-service-on-defrag
                    experimental-txn-mode-write-with-shared-buffer"""),
            new Row(5, LATEST, """
                    backend-bbolt-freelist-type client-cert-file client-key-file enable-log-rotation
                    log-rotation-config-json peer-client-cert-file peer-client-key-file raft-read-timeout
                    raft-write-timeout self-signed-cert-validity socket-reuse-address socket-reuse-port v2-deprecation"""),
            new Row(6, 6, "experimental-warning-unary-request-duration"),
            new Row(6, LATEST, """
                    bootstrap-defrag-threshold-megabytes compact-hash-check-time compaction-batch-limit
                    compaction-sleep-interval corrupt-check-time discovery-cacert discovery-cert discovery-dial-timeout
                    discovery-endpoints discovery-insecure-skip-tls-verify discovery-insecure-transport
                    discovery-keepalive-time discovery-keepalive-timeout discovery-key discovery-password
                    discovery-request-timeout discovery-token discovery-user distributed-tracing-address
                    distributed-tracing-instance-id distributed-tracing-sampling-rate distributed-tracing-service-name
                    downgrade-check-time enable-distributed-tracing feature-gates log-format max-learners memory-mlock
                    peer-skip-client-san-verification snapshot-catchup-entries warning-apply-duration
                    warning-unary-request-duration watch-progress-notify-interval"""));

    private ReleaseFlags() {}

    /// Returns whether a release is known to lack a flag.
    ///
    /// @param flag the name, without leading dashes
    public static boolean isUnsupported(Version release, String flag) {
        return ROWS.stream()
                .anyMatch(row ->
                        (release.minor() < row.firstMinor() || release.minor() > row.lastMinor()) && row.has(flag));
    }
}
