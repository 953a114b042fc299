package dev.cetera.http.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.Message;
import dev.cetera.testkit.Seeds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MisspelledFieldsTest {
    private static Message read(Dialect dialect, Message prototype, String json) throws MalformedRequestException {
        return new RequestReader(dialect).read(json.getBytes(UTF_8), prototype);
    }

    private static Message prototype(String path) {
        return Objects.requireNonNull(Routes.lookup("/v3/" + path)).request();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '~', textBlock = """
            lease/grant ~ {"ttl":3600} ~ ttl ~ TTL
            lease/grant ~ {"ttl":0,"Ttl":"0.5"} ~ Ttl ~ TTL
            kv/put ~ {"key":"aw==","Lease":7} ~ Lease ~ lease
            kv/put ~ {"Value":"0","key":"aw=="} ~ Value ~ value
            kv/put ~ {"Value":0,"key":"aw=="} ~ Value ~ value
            kv/txn ~ {"compares":[{}]} ~ compares ~ compare
            kv/txn ~ {"succes":[{}]} ~ succes ~ success
            kv/txn ~ {"compare":[{"Target":"MOD"}]} ~ Target ~ target
            kv/txn ~ {"compare":[{"key":"aw=="},{"Key":"aw=="}]} ~ Key ~ key
            watch ~ {"create_request":{"filter":[0]}} ~ filter ~ filters
            watch ~ {"ProgressRequest":{}} ~ ProgressRequest ~ progress_request
            cluster/member/add ~ {"peer_url":"http://a:1"} ~ peer_url ~ peerURLs
            """)
    void aNearMissIsRefused(String path, String json, String name, String field) {
        for (var dialect : Dialect.values()) {
            assertThatThrownBy(() -> read(dialect, prototype(path), json))
                    .hasMessageStartingWith("unknown field \"" + name + "\" in ")
                    .hasMessageEndingWith("did you mean \"" + field + "\"?");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '~', textBlock = """
            lease/grant ~ {"ttl":"0","id":-0.0e3}
            lease/grant ~ {"ttl":60,"TTL":null}
            lease/grant ~ {"ttlss":60,"t-t-l":60,"tl":60,"":1,"s":1,"_":1}
            kv/range ~ {"SortOrder":"NONE","SortTarget":0,"KeysOnly":false,"Limit":""}
            kv/range ~ {"unknown":{"Key":"aw=="}}
            kv/txn ~ {"compares":[ ],"failures":{}}
            auth/user/add ~ {"Options":{}}
            """)
    void otherUnknownFieldsAreIgnored(String path, String json) throws MalformedRequestException {
        for (var dialect : Dialect.values()) {
            assertThat(read(dialect, prototype(path), json)).isEqualTo(prototype(path));
        }
    }

    /// The reader notes the fields of an object in the bits of a `long`.
    @Test
    void noRequestHasMoreThan64Fields() {
        var types = new HashSet<Descriptor>();
        Routes.all().values().forEach(route -> collect(route.request().getDescriptorForType(), types));

        assertThat(types).allSatisfy(type -> assertThat(type.getFields()).hasSizeLessThanOrEqualTo(Long.SIZE));
    }

    private static void collect(Descriptor type, Set<Descriptor> types) {
        if (types.add(type)) {
            type.getFields().stream()
                    .filter(field -> field.getJavaType() == JavaType.MESSAGE)
                    .forEach(field -> collect(field.getMessageType(), types));
        }
    }

    @Test
    void anyFieldAtAnyDepthIsRefusedOnlyIfItsValueWouldBeLost() {
        Seeds.forEach(20, seed -> {
            var random = new Random(seed);
            for (var route : new TreeMap<>(Routes.all()).values()) {
                checkFields(random, route.request(), List.of());
            }
        });
    }

    /// Checks each field of the message that a path of fields leads to, and of those below it.
    private static void checkFields(Random random, Message request, List<FieldDescriptor> path)
            throws MalformedRequestException {
        var type =
                path.isEmpty() ? request.getDescriptorForType() : path.getLast().getMessageType();
        for (var field : type.getFields()) {
            var dialect = List.of(Dialect.values()).get(random.nextInt(Dialect.values().length));
            var name = misspell(random, field);
            var miss = member(name, value(field));
            var right = member(random.nextBoolean() ? field.getName() : field.getJsonName(), value(field));

            var lost = json(random, path, miss);
            assertThatThrownBy(() -> read(dialect, request, lost), "%s", lost)
                    .hasMessage(
                            "unknown field \"%s\" in %s; did you mean \"%s\"?",
                            name, type.getFullName(), field.getName());
            assertThat(read(dialect, request, json(random, path, miss, right)))
                    .isEqualTo(read(dialect, request, json(random, path, right)));
            var empty = read(dialect, request, json(random, path));
            assertThat(read(dialect, request, json(random, path, member(name, defaultValue(field)))))
                    .isEqualTo(empty);
            assertThat(read(dialect, request, json(random, path, member("x" + name, value(field)))))
                    .isEqualTo(empty);

            if (field.getJavaType() == JavaType.MESSAGE && path.size() < 4) {
                var longerPath = new ArrayList<>(path);
                longerPath.add(field);
                checkFields(random, request, longerPath);
            }
        }
    }

    private static String misspell(Random random, FieldDescriptor field) {
        var name = new StringBuilder();
        for (char c : field.getName().replace("_", "").toCharArray()) {
            name.append(random.nextInt(8) == 0 ? "_" : "");
            name.append(random.nextInt(4) == 0 ? Character.toUpperCase(c) : Character.toLowerCase(c));
        }
        var text = name.toString();
        if (random.nextInt(3) == 0) {
            text = field.getName().endsWith("s") ? text.substring(0, text.length() - 1) : text + "s";
        }
        return text.equals(field.getName()) || text.equals(field.getJsonName()) ? text + "_" : text;
    }

    private static String value(FieldDescriptor field) {
        var value = switch (field.getJavaType()) {
            case MESSAGE -> "{\"unknown\":1}";
            case BOOLEAN -> "true";
            case STRING, BYTE_STRING -> "\"aw==\"";
            case ENUM -> '"' + field.getEnumType().getValues().getLast().getName() + '"';
            default -> "10";
        };
        return field.isRepeated() ? "[" + value + "]" : value;
    }

    private static String defaultValue(FieldDescriptor field) {
        if (field.isRepeated()) {
            return "[]";
        }
        return switch (field.getJavaType()) {
            case MESSAGE -> "null";
            case BOOLEAN -> "false";
            case STRING, BYTE_STRING -> "\"\"";
            case ENUM -> '"' + field.getEnumType().getValues().getFirst().getName() + '"';
            default -> "0";
        };
    }

    private static String member(String name, String value) {
        return '"' + name + "\":" + value;
    }

    /// Returns a request with the members, and an unknown one, in a random order at the end of a path.
    private static String json(Random random, List<FieldDescriptor> path, String... members) {
        var shuffled = new ArrayList<>(List.of(members));
        shuffled.add(member("unknown", "[1]"));
        Collections.shuffle(shuffled, random);
        var json = "{" + String.join(",", shuffled) + "}";
        for (var field : path.reversed()) {
            json = "{" + member(field.getName(), field.isRepeated() ? "[" + json + "]" : json) + "}";
        }
        return json;
    }
}
