package dev.cetera.ctl.print;

import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.StatusResponse;
import dev.cetera.golang.GoDuration;
import dev.cetera.golang.GoHumanize;
import dev.cetera.golang.GoStrconv;
import dev.cetera.version.Feature;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/// Formats the results of the `endpoint` commands. Stateless.
public final class EndpointPrinter {
    private EndpointPrinter() {}

    /// The result of an endpoint's health check.
    ///
    /// @param error empty if the endpoint is healthy
    public record Health(String endpoint, Duration latency, String error) {
        public boolean isHealthy() {
            return error.isEmpty();
        }
    }

    /// Formats the health of endpoints.
    ///
    /// @param errorOut the error stream, for the lines of the simple format that do not go to standard output
    public static Printable health(List<Health> results, Output errorOut) {
        var table = new Table(
                List.of("endpoint", "health", "took", "error"),
                results.stream()
                        .map(result -> List.of(
                                result.endpoint(),
                                String.valueOf(result.isHealthy()),
                                GoDuration.format(result.latency()),
                                result.error()))
                        .toList());
        return new Printable(
                out -> results.forEach(result -> (result.isHealthy() && out.has(Feature.CTL_HEALTH_ON_STDOUT)
                                ? out
                                : errorOut)
                        .line(result.endpoint()
                                + (result.isHealthy()
                                        ? " is healthy: successfully committed proposal: took = "
                                                + GoDuration.format(result.latency())
                                        : " is unhealthy: failed to commit proposal: " + result.error()))),
                out -> {
                    for (var result : results) {
                        out.field("Endpoint", GoStrconv.quote(result.endpoint()));
                        out.field("Health", result.isHealthy());
                        out.field("Took", GoDuration.format(result.latency()));
                        out.field("Error", result.error());
                        out.line("");
                    }
                },
                table,
                () -> results.stream().map(EndpointPrinter::json).collect(Collectors.joining(",", "[", "]")),
                null);
    }

    private static String json(Health result) {
        var json = new JsonPrinter()
                .open()
                .name("endpoint")
                .text(result.endpoint())
                .name("health")
                .raw(result.isHealthy())
                .name("took")
                .text(GoDuration.format(result.latency()));
        if (!result.isHealthy()) {
            json.name("error").text(result.error());
        }
        return json.close().toString();
    }

    /// An endpoint's status response.
    public record Status(String endpoint, StatusResponse response) {}

    public static Printable status(List<Status> results, Output style) {
        boolean showLearners = style.has(Feature.CTL_LEARNER_COLUMNS);
        boolean showStorage = style.has(Feature.CTL_STORAGE_COLUMNS);
        var table = new Columns<Status>()
                .add("endpoint", Status::endpoint)
                .add(
                        "ID",
                        result -> Long.toHexString(result.response().getHeader().getMemberId()))
                .add("version", result -> result.response().getVersion())
                .addIf(
                        showStorage,
                        "storage version",
                        result -> result.response().getStorageVersion())
                .add("db size", result -> GoHumanize.bytes(result.response().getDbSize()))
                .addIf(
                        showStorage,
                        "in use",
                        result -> GoHumanize.bytes(result.response().getDbSizeInUse()))
                .addIf(showStorage, "percentage not in use", result -> percentUnused(result.response()) + "%")
                .addIf(
                        showStorage,
                        "quota",
                        result -> GoHumanize.bytes(result.response().getDbSizeQuota()))
                .add(
                        "is leader",
                        result -> result.response().getLeader()
                                == result.response().getHeader().getMemberId())
                .addIf(showLearners, "is learner", result -> result.response().getIsLearner())
                .add(
                        "raft term",
                        result -> Long.toUnsignedString(result.response().getRaftTerm()))
                .add(
                        "raft index",
                        result -> Long.toUnsignedString(result.response().getRaftIndex()))
                .addIf(
                        showLearners,
                        "raft applied index",
                        result -> Long.toUnsignedString(result.response().getRaftAppliedIndex()))
                .addIf(
                        showLearners,
                        "errors",
                        result -> String.join(", ", result.response().getErrorsList()))
                .addIf(
                        showStorage,
                        "downgrade target version",
                        result -> result.response().getDowngradeInfo().getTargetVersion())
                .addIf(
                        showStorage,
                        "downgrade enabled",
                        result -> result.response().getDowngradeInfo().getEnabled())
                .table(results);
        return new Printable(
                out -> table.simple().forEach(out::line),
                out -> results.forEach(result -> fields(out, result)),
                table,
                () -> results.stream()
                        .map(result -> json(
                                result.endpoint(),
                                "Status",
                                showStorage ? result.response() : withoutStorage(result.response())))
                        .collect(Collectors.joining(",", "[", "]")),
                null);
    }

    private static long percentUnused(StatusResponse response) {
        return response.getDbSize() == 0 ? 0 : 100 - response.getDbSizeInUse() * 100 / response.getDbSize();
    }

    private static StatusResponse withoutStorage(StatusResponse response) {
        return response.toBuilder()
                .clearStorageVersion()
                .clearDbSizeQuota()
                .clearDowngradeInfo()
                .build();
    }

    private static String json(String endpoint, String name, Message response) {
        return new JsonPrinter()
                .open()
                .name("Endpoint")
                .text(endpoint)
                .name(name)
                .message(response)
                .close()
                .toString();
    }

    private static void fields(Output out, Status result) {
        boolean showLearners = out.has(Feature.CTL_LEARNER_COLUMNS);
        boolean showStorage = out.has(Feature.CTL_STORAGE_COLUMNS);
        var response = result.response();
        Printable.header(out, response.getHeader());
        out.field("Version", GoStrconv.quote(response.getVersion()));
        if (showStorage) {
            out.field("StorageVersion", GoStrconv.quote(response.getStorageVersion()));
        }
        out.field("DBSize", response.getDbSize());
        if (showStorage) {
            out.field("DBSizeInUse", response.getDbSizeInUse());
            out.field("DBSizeQuota", response.getDbSizeQuota());
        }
        out.field("Leader", Long.toUnsignedString(response.getLeader()));
        if (showLearners) {
            out.field("IsLearner", response.getIsLearner());
        }
        out.field("RaftIndex", Long.toUnsignedString(response.getRaftIndex()));
        if (!out.has(Feature.CTL_SINGLE_RAFT_TERM)) {
            out.field("RaftTerm", Long.toUnsignedString(response.getRaftTerm()));
        }
        if (showLearners) {
            out.field("RaftAppliedIndex", Long.toUnsignedString(response.getRaftAppliedIndex()));
            out.field("Errors", "[" + String.join(" ", response.getErrorsList()) + "]");
        }
        out.field("Endpoint", GoStrconv.quote(result.endpoint()));
        if (showStorage) {
            out.field(
                    "DowngradeTargetVersion",
                    GoStrconv.quote(response.getDowngradeInfo().getTargetVersion()));
            out.field("DowngradeEnabled", response.getDowngradeInfo().getEnabled());
        }
        out.line("");
    }

    /// An endpoint's `HashKV` response.
    public record Hash(String endpoint, HashKVResponse response) {}

    public static Printable hashes(List<Hash> results, Output style) {
        boolean showRevision = style.has(Feature.CTL_STORAGE_COLUMNS);
        var table = new Columns<Hash>()
                .add("endpoint", Hash::endpoint)
                .add(
                        "hash",
                        result -> Integer.toUnsignedString(result.response().getHash()))
                .addIf(
                        showRevision,
                        "hash revision",
                        result -> result.response().getHashRevision())
                .table(results);
        return new Printable(
                out -> table.simple().forEach(out::line),
                out -> {
                    for (var result : results) {
                        Printable.header(out, result.response().getHeader());
                        out.field("Endpoint", GoStrconv.quote(result.endpoint()));
                        out.field(
                                "Hash",
                                Integer.toUnsignedString(result.response().getHash()));
                        if (showRevision) {
                            out.field("HashRevision", result.response().getHashRevision());
                        }
                        out.line("");
                    }
                },
                table,
                () -> results.stream()
                        .map(result -> json(
                                result.endpoint(),
                                "HashKV",
                                showRevision
                                        ? result.response()
                                        : result.response().toBuilder()
                                                .clearHashRevision()
                                                .build()))
                        .collect(Collectors.joining(",", "[", "]")),
                null);
    }
}
