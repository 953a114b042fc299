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
    public record Health(String endpoint, Duration took, String error) {
        public boolean isGood() {
            return error.isEmpty();
        }
    }

    /// Formats the health of endpoints.
    ///
    /// @param complaints the error stream, for the lines of the simple format that do not go to standard output
    public static Printable health(List<Health> all, Output complaints) {
        var table = new Table(
                List.of("endpoint", "health", "took", "error"),
                all.stream()
                        .map(each -> List.of(
                                each.endpoint(),
                                String.valueOf(each.isGood()),
                                GoDuration.text(each.took()),
                                each.error()))
                        .toList());
        return new Printable(
                out -> all.forEach(each -> (each.isGood() && out.has(Feature.CTL_HEALTH_ON_STDOUT) ? out : complaints)
                        .line(each.endpoint()
                                + (each.isGood()
                                        ? " is healthy: successfully committed proposal: took = "
                                                + GoDuration.text(each.took())
                                        : " is unhealthy: failed to commit proposal: " + each.error()))),
                out -> {
                    for (var each : all) {
                        out.field("Endpoint", GoStrconv.quote(each.endpoint()));
                        out.field("Health", each.isGood());
                        out.field("Took", GoDuration.text(each.took()));
                        out.field("Error", each.error());
                        out.line("");
                    }
                },
                table,
                () -> all.stream().map(EndpointPrinter::json).collect(Collectors.joining(",", "[", "]")),
                null);
    }

    private static String json(Health each) {
        var json = new JsonPrinter()
                .open()
                .name("endpoint")
                .text(each.endpoint())
                .name("health")
                .raw(each.isGood())
                .name("took")
                .text(GoDuration.text(each.took()));
        if (!each.isGood()) {
            json.name("error").text(each.error());
        }
        return json.close().toString();
    }

    /// An endpoint's status response.
    public record Status(String endpoint, StatusResponse response) {}

    public static Printable status(List<Status> all, Output style) {
        boolean learners = style.has(Feature.CTL_LEARNER_COLUMNS);
        boolean storage = style.has(Feature.CTL_STORAGE_COLUMNS);
        var table = new Columns<Status>()
                .add("endpoint", Status::endpoint)
                .add("ID", each -> Long.toHexString(each.response().getHeader().getMemberId()))
                .add("version", each -> each.response().getVersion())
                .addIf(storage, "storage version", each -> each.response().getStorageVersion())
                .add("db size", each -> GoHumanize.bytes(each.response().getDbSize()))
                .addIf(
                        storage,
                        "in use",
                        each -> GoHumanize.bytes(each.response().getDbSizeInUse()))
                .addIf(storage, "percentage not in use", each -> percentUnused(each.response()) + "%")
                .addIf(
                        storage,
                        "quota",
                        each -> GoHumanize.bytes(each.response().getDbSizeQuota()))
                .add(
                        "is leader",
                        each -> each.response().getLeader()
                                == each.response().getHeader().getMemberId())
                .addIf(learners, "is learner", each -> each.response().getIsLearner())
                .add("raft term", each -> Long.toUnsignedString(each.response().getRaftTerm()))
                .add("raft index", each -> Long.toUnsignedString(each.response().getRaftIndex()))
                .addIf(
                        learners,
                        "raft applied index",
                        each -> Long.toUnsignedString(each.response().getRaftAppliedIndex()))
                .addIf(
                        learners,
                        "errors",
                        each -> String.join(", ", each.response().getErrorsList()))
                .addIf(
                        storage,
                        "downgrade target version",
                        each -> each.response().getDowngradeInfo().getTargetVersion())
                .addIf(
                        storage,
                        "downgrade enabled",
                        each -> each.response().getDowngradeInfo().getEnabled())
                .table(all);
        return new Printable(
                out -> table.simple().forEach(out::line),
                out -> all.forEach(each -> fields(out, each)),
                table,
                () -> all.stream()
                        .map(each -> json(
                                each.endpoint(), "Status", storage ? each.response() : withoutStorage(each.response())))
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

    private static void fields(Output out, Status each) {
        boolean learners = out.has(Feature.CTL_LEARNER_COLUMNS);
        boolean storage = out.has(Feature.CTL_STORAGE_COLUMNS);
        var response = each.response();
        Printable.header(out, response.getHeader());
        out.field("Version", GoStrconv.quote(response.getVersion()));
        if (storage) {
            out.field("StorageVersion", GoStrconv.quote(response.getStorageVersion()));
        }
        out.field("DBSize", response.getDbSize());
        if (storage) {
            out.field("DBSizeInUse", response.getDbSizeInUse());
            out.field("DBSizeQuota", response.getDbSizeQuota());
        }
        out.field("Leader", Long.toUnsignedString(response.getLeader()));
        if (learners) {
            out.field("IsLearner", response.getIsLearner());
        }
        out.field("RaftIndex", Long.toUnsignedString(response.getRaftIndex()));
        if (!out.has(Feature.CTL_SINGLE_RAFT_TERM)) {
            out.field("RaftTerm", Long.toUnsignedString(response.getRaftTerm()));
        }
        if (learners) {
            out.field("RaftAppliedIndex", Long.toUnsignedString(response.getRaftAppliedIndex()));
            out.field("Errors", "[" + String.join(" ", response.getErrorsList()) + "]");
        }
        out.field("Endpoint", GoStrconv.quote(each.endpoint()));
        if (storage) {
            out.field(
                    "DowngradeTargetVersion",
                    GoStrconv.quote(response.getDowngradeInfo().getTargetVersion()));
            out.field("DowngradeEnabled", response.getDowngradeInfo().getEnabled());
        }
        out.line("");
    }

    /// An endpoint's `HashKV` response.
    public record Hash(String endpoint, HashKVResponse response) {}

    public static Printable hashes(List<Hash> all, Output style) {
        boolean revision = style.has(Feature.CTL_STORAGE_COLUMNS);
        var table = new Columns<Hash>()
                .add("endpoint", Hash::endpoint)
                .add("hash", each -> Integer.toUnsignedString(each.response().getHash()))
                .addIf(revision, "hash revision", each -> each.response().getHashRevision())
                .table(all);
        return new Printable(
                out -> table.simple().forEach(out::line),
                out -> {
                    for (var each : all) {
                        Printable.header(out, each.response().getHeader());
                        out.field("Endpoint", GoStrconv.quote(each.endpoint()));
                        out.field(
                                "Hash", Integer.toUnsignedString(each.response().getHash()));
                        if (revision) {
                            out.field("HashRevision", each.response().getHashRevision());
                        }
                        out.line("");
                    }
                },
                table,
                () -> all.stream()
                        .map(each -> json(
                                each.endpoint(),
                                "HashKV",
                                revision
                                        ? each.response()
                                        : each.response().toBuilder()
                                                .clearHashRevision()
                                                .build()))
                        .collect(Collectors.joining(",", "[", "]")),
                null);
    }
}
