package dev.cetera.audit;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.golang.GoJson;
import dev.cetera.golang.GoStrconv;
import dev.cetera.rpc.call.Client;
import io.grpc.Status;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoField;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;

/// Builds one line of the audit log. Confined to one thread.
final class AuditLine {
    /// The longest key or name that is written in full.
    private static final int MAX_TEXT_LENGTH = 1024;

    private static final int MAX_LIST_ITEMS = 16;

    /// The fields of administrative requests that are written. A field that is not listed, such as a password, never
    /// is.
    private static final Set<String> LOGGED_FIELDS = Set.of(
            "ID",
            "TTL",
            "action",
            "alarm",
            "isLearner",
            "key",
            "memberID",
            "name",
            "peerURLs",
            "perm",
            "permType",
            "physical",
            "range_end",
            "revision",
            "role",
            "start_revision",
            "targetID",
            "user",
            "version");

    private static final Set<String> ID_FIELDS = Set.of("ID", "memberID", "targetID");

    private static final DateTimeFormatter SECONDS_FORMAT =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.", Locale.ROOT).withZone(ZoneOffset.UTC);

    private record FormattedSecond(long epochSecond, String text) {}

    /// Formatting a date would cost more than the rest of the line.
    private static volatile FormattedSecond lastSecond = new FormattedSecond(Long.MIN_VALUE, "");

    private final StringBuilder out = new StringBuilder(256).append('{');

    AuditLine(Instant time) {
        var micros = Integer.toString(1_000_000 + time.get(ChronoField.MICRO_OF_SECOND));
        name("time").append('"').append(formatSecond(time)).append(micros, 1, 7).append("Z\"");
    }

    private static String formatSecond(Instant time) {
        var second = lastSecond;
        if (second.epochSecond != time.getEpochSecond()) {
            second = new FormattedSecond(time.getEpochSecond(), SECONDS_FORMAT.format(time));
            lastSecond = second;
        }
        return second.text;
    }

    AuditLine client(Client client) {
        open("client", '{');
        textIfNotEmpty("user", client.user());
        textIfNotEmpty("certificate", client.connection().certificateName());
        return text("address", client.connection().address()).close('}');
    }

    AuditLine result(Status status) {
        text("result", status.getCode().name());
        textIfNotEmpty("error", Objects.requireNonNullElse(status.getDescription(), ""));
        return this;
    }

    /// Adds the keys of a range, put or delete, or the listed fields of any other request.
    AuditLine request(Message request) {
        switch (request) {
            case PutRequest put -> {
                key("key", put.getKey());
                if (put.getLease() != 0) {
                    id("lease", put.getLease());
                }
            }
            case RangeRequest range -> key("key", range.getKey()).key("range_end", range.getRangeEnd());
            case DeleteRangeRequest delete -> key("key", delete.getKey()).key("range_end", delete.getRangeEnd());
            default -> message("request", request);
        }
        return this;
    }

    private void message(String name, Message message) {
        open(name, '{');
        for (var field : message.getDescriptorForType().getFields()) {
            // The zero value of an enum has a meaning, such as the permission READ.
            boolean isPresent = field.isRepeated()
                    ? message.getRepeatedFieldCount(field) > 0
                    : message.hasField(field) || field.getJavaType() == FieldDescriptor.JavaType.ENUM;
            if (isPresent && LOGGED_FIELDS.contains(field.getName())) {
                field(field.getName(), message.getField(field));
            }
        }
        close('}');
    }

    private void field(String name, Object value) {
        switch (value) {
            case Long id when ID_FIELDS.contains(name) -> id(name, id);
            case Long _, Boolean _ -> literal(name, value);
            case ByteString key -> key(name, key);
            case Message nested -> message(name, nested);
            case List<?> items ->
                GoJson.quoteAll(
                        name(name),
                        items.stream()
                                .limit(MAX_LIST_ITEMS)
                                .map(item -> truncate(item.toString()))
                                .toList());
            default -> text(name, value.toString());
        }
    }

    /// Adds a key with the escapes of a Go string, so that it is text and yet has one meaning.
    AuditLine key(String name, ByteString key) {
        if (key.isEmpty()) {
            return this;
        }
        var text = key.size() > MAX_TEXT_LENGTH
                ? GoStrconv.escape(key.substring(0, MAX_TEXT_LENGTH)) + "..."
                : GoStrconv.escape(key);
        GoJson.quote(name(name), text);
        return this;
    }

    /// Adds a lease or member ID in hexadecimal, as `etcdctl` shows it.
    AuditLine id(String name, long id) {
        return text(name, Long.toHexString(id));
    }

    AuditLine text(String name, String value) {
        GoJson.quote(name(name), truncate(value));
        return this;
    }

    private void textIfNotEmpty(String name, String value) {
        if (!value.isEmpty()) {
            text(name, value);
        }
    }

    private static String truncate(String text) {
        return text.length() > MAX_TEXT_LENGTH ? text.substring(0, MAX_TEXT_LENGTH) + "..." : text;
    }

    /// Adds a number or a boolean.
    AuditLine literal(String name, Object value) {
        name(name).append(value);
        return this;
    }

    AuditLine open(String name, char bracket) {
        name(name).append(bracket);
        return this;
    }

    /// Starts an object in an array.
    AuditLine openItem() {
        appendSeparator().append('{');
        return this;
    }

    AuditLine close(char bracket) {
        out.append(bracket);
        return this;
    }

    private StringBuilder name(String name) {
        return appendSeparator().append('"').append(name).append("\":");
    }

    private StringBuilder appendSeparator() {
        char lastChar = out.charAt(out.length() - 1);
        return lastChar == '{' || lastChar == '[' ? out : out.append(',');
    }

    int length() {
        return out.length();
    }

    String end() {
        return out.append("}\n").toString();
    }
}
