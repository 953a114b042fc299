package dev.cetera.config;

import static dev.cetera.config.FlagSpec.Support.SERVED;
import static dev.cetera.config.FlagSpec.Support.SETTING;
import static dev.cetera.config.FlagSpec.flag;

import java.util.List;

/// The [ServerFlags] entries for logging, metrics, profiling, tracing and usage. Stateless.
final class MonitoringFlags {
    private MonitoringFlags() {}

    static List<FlagSpec> logging() {
        return List.of(
                flag(
                        MemberSetting.DEBUG,
                        "false",
                        SERVED,
                        "Enable debug logging, and profiling under /debug/pprof/ on the client URLs."),
                flag(
                        MemberSetting.LOG_PACKAGE_LEVELS,
                        "",
                        SERVED,
                        "Log levels per package, for example etcdserver=WARNING,etcdmain=DEBUG."),
                flag(
                        MemberSetting.LOG_OUTPUT,
                        "default",
                        SERVED,
                        "Log destination: 'stdout', 'stderr' or 'default' (the journal under systemd, otherwise stderr)."),
                flag(
                        MemberSetting.LOGGER,
                        "",
                        SETTING,
                        "'zap' for structured logs or 'capnslog' for text; empty selects zap from release 3.5."),
                flag(MemberSetting.LOG_FORMAT, "json", SETTING, "Format of structured logs: 'json' or 'console'."),
                flag(
                        MemberSetting.LOG_LEVEL,
                        "info",
                        SETTING,
                        "Lowest level that is logged: debug, info, warn, error, panic or fatal."),
                flag(
                        MemberSetting.LOG_OUTPUTS,
                        "default",
                        SETTING,
                        "Comma-separated log destinations: 'default', 'stderr', 'stdout', 'systemd/journal' or files."),
                flag(MemberSetting.ENABLE_LOG_ROTATION, "false", SETTING, "Rotate the one file in --log-outputs."),
                flag(
                        MemberSetting.LOG_ROTATION_CONFIG_JSON,
                        "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\": false, \"compress\": false}",
                        SETTING,
                        "Log rotation: file size in MiB, and the days and number of old files to retain (0 retains all)."),
                flag(
                        MemberSetting.WARNING_APPLY_DURATION,
                        "100ms",
                        SETTING,
                        "Time to apply a request above which a warning is logged."),
                flag(
                        MemberSetting.WARNING_UNARY_REQUEST_DURATION,
                        "300ms",
                        SETTING,
                        "Time to serve a unary RPC above which a warning is logged."));
    }

    static List<FlagSpec> profiling() {
        return List.of(
                flag(
                        MemberSetting.ENABLE_PPROF,
                        "false",
                        SERVED,
                        "Enable profiling under /debug/pprof/ on the client URLs."),
                flag(
                        MemberSetting.METRICS,
                        "basic",
                        SERVED,
                        "Level of detail of the metrics: 'basic', or 'extensive' for latency histograms of all RPCs."),
                flag(
                        MemberSetting.LISTEN_METRICS_URLS,
                        "",
                        SERVED,
                        "Comma-separated additional URLs that serve /metrics, /health, /livez and /readyz."));
    }

    static List<FlagSpec> tracing() {
        return List.of(
                flag(MemberSetting.ENABLE_DISTRIBUTED_TRACING, "false", SETTING, "Export OpenTelemetry traces."),
                flag(
                        MemberSetting.DISTRIBUTED_TRACING_ADDRESS,
                        "localhost:4317",
                        SETTING,
                        "Host and port of the collector, which takes OTLP over gRPC without TLS."),
                flag(MemberSetting.DISTRIBUTED_TRACING_SERVICE_NAME, "etcd", SETTING, "Service name in traces."),
                flag(MemberSetting.DISTRIBUTED_TRACING_INSTANCE_ID, "", SETTING, "Instance ID in traces."),
                flag(
                        MemberSetting.DISTRIBUTED_TRACING_SAMPLING_RATE,
                        "0",
                        SETTING,
                        "Requests sampled per million, among those without a trace context."));
    }

    static List<FlagSpec> usage() {
        return List.of(
                flag(
                        MemberSetting.USAGE_PREFIX_DEPTH,
                        "2",
                        SETTING,
                        "Path segments of the prefixes in 'ceteractl top', from 1 to 16 (Cetera only)."),
                flag(
                        MemberSetting.LIMITS_FILE,
                        "",
                        SETTING,
                        "YAML file with quotas and rate limits, reloaded when it changes (Cetera only)."),
                flag(
                        MemberSetting.AUDIT_LOG_PATH,
                        "",
                        SETTING,
                        "File of the audit log, or '-' for standard output (Cetera only)."),
                flag(MemberSetting.AUDIT_LOG_READS, "false", SETTING, "Also write reads to the audit log."),
                flag(MemberSetting.AUDIT_LOG_MAXSIZE, "100", SETTING, "Size in MiB at which the audit log is rotated."),
                flag(
                        MemberSetting.AUDIT_LOG_MAXBACKUP,
                        "10",
                        SETTING,
                        "Number of rotated audit logs to retain; 0 retains all."));
    }
}
