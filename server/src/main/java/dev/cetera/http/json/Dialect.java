package dev.cetera.http.json;

import dev.cetera.golang.GoJson;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import io.grpc.Status;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The differences between the JSON gateways of etcd's releases.
enum Dialect {
    /// `/v3beta` and `/v3alpha` at release 3.3.
    V3_3,
    /// `/v3` at release 3.3, as in Debian's build of etcd 3.4.
    V3_4,
    /// All paths at releases 3.4 and 3.5.
    V3_5,
    /// All paths from release 3.6, which uses grpc-gateway v2.
    V3_6;

    /// Returns the dialect of all paths at a release, or null if it depends on the path.
    static @Nullable Dialect of(Version release) {
        if (Feature.GATEWAY_V2_RUNTIME.in(release)) {
            return V3_6;
        }
        return Feature.GATEWAY_V3.in(release) ? V3_5 : null;
    }

    int httpStatus(Status.Code code) {
        return switch (code) {
            case CANCELLED -> this == V3_6 ? 499 : 408;
            case DEADLINE_EXCEEDED -> this == V3_3 ? 408 : 504;
            case RESOURCE_EXHAUSTED -> this == V3_3 ? 403 : 429;
            case FAILED_PRECONDITION -> this == V3_3 ? 412 : 400;
            default -> defaultHttpStatus(code);
        };
    }

    /// Returns the body of an error response.
    String errorBody(Status status) {
        var error = jsonMember("error", description(status));
        var message = jsonMember("message", description(status));
        var code = "\"code\":" + status.getCode().value();
        var members = switch (this) {
            case V3_3 -> Stream.of(error, code);
            case V3_4 -> Stream.of(error, message, code);
            case V3_5 -> Stream.of(error, code, message);
            case V3_6 -> Stream.of(code, message);
        };
        return members.filter(member -> !member.isEmpty()).collect(Collectors.joining(",", "{", "}"));
    }

    /// Returns the last message of a failed stream.
    String streamErrorBody(Status status) {
        if (this == V3_6) {
            return "{\"error\":" + errorBody(status) + "}\n";
        }
        int httpCode = httpStatus(status.getCode());
        var text = this == V3_3
                ? "rpc error: code = " + goName(status.getCode()) + " desc = " + description(status)
                : description(status);
        return "{\"error\":{\"grpc_code\":" + status.getCode().value() + ",\"http_code\":" + httpCode + ",\"message\":"
                + GoJson.quote(text) + ",\"http_status\":"
                + GoJson.quote(HttpResponseStatus.valueOf(httpCode).reasonPhrase()) + "}}";
    }

    private static int defaultHttpStatus(Status.Code code) {
        return switch (code) {
            case OK -> 200;
            case INVALID_ARGUMENT, OUT_OF_RANGE -> 400;
            case UNAUTHENTICATED -> 401;
            case PERMISSION_DENIED -> 403;
            case NOT_FOUND -> 404;
            case ALREADY_EXISTS, ABORTED -> 409;
            case UNIMPLEMENTED -> 501;
            case UNAVAILABLE -> 503;
            default -> 500;
        };
    }

    private static String description(Status status) {
        var text = status.getDescription();
        return text == null ? "" : text;
    }

    private static String jsonMember(String name, String value) {
        return value.isEmpty() ? "" : "\"" + name + "\":" + GoJson.quote(value);
    }

    /// Returns Go's name for a status code, such as `DeadlineExceeded` for `DEADLINE_EXCEEDED`.
    private static String goName(Status.Code code) {
        if (code == Status.Code.CANCELLED) {
            return "Canceled"; // Go spells it with one L
        }
        var name = new StringBuilder();
        for (var word : code.name().split("_", -1)) {
            name.append(word.charAt(0)).append(word.substring(1).toLowerCase(Locale.ROOT));
        }
        return name.toString();
    }
}
