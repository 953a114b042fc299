package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.naming.Naming;
import dev.cetera.client.naming.ServiceEndpoint;
import dev.cetera.testkit.Seeds;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Service names as etcd's Go client writes them.
class NamingTest extends CoordinatorFixture {
    private final Naming naming = new Naming(client.kv());

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"Op\":0,\"Addr\":\"127.0.0.1:28401\",\"Metadata\":null}",
                "{\"addr\":\"127.0.0.1:2840\\u0031\"}",
                "{\n\t\"Addr\": \"127.0.0.1:28401\"\r\n}\n"
            })
    void theAddressIsThatOfTheValue(String value) {
        client.kv().put("svc/e1", value);
        assertThat(naming.addresses("svc")).containsExactly("127.0.0.1:28401");
    }

    @Test
    void aValueWithoutAnAddressLeavesThatOfTheKey() {
        var values = List.of(
                "",
                "up",
                "{",
                "[1]",
                "{\"Addr\":\"\"}",
                "{\"Addr\":7}",
                "!!binary x",
                "!!int x",
                "\"\\UFFFFFFFF\"",
                "[".repeat(100_000));
        for (var value : values) {
            client.kv().put("svc/host:1", value);
            assertThat(naming.addresses("svc")).containsExactly("host:1");
        }
    }

    @Test
    void metadataMayBeAnyJson() {
        client.kv().put("svc/a", "{\"Addr\":\"a:1\",\"Metadata\":{\"weight\":2,\"tags\":[\"x\",true]}}");
        client.kv().put("svc/b", "{\"Addr\":\"b:1\",\"Metadata\":\"zone\"}");

        assertThat(naming.endpoints("svc"))
                .containsExactly(
                        new ServiceEndpoint("a", "a:1", Map.of("weight", 2, "tags", List.of("x", true))),
                        new ServiceEndpoint("b", "b:1", "zone"));
    }

    @Test
    void registeredMetadataComesBackUnchanged() {
        var pieces = List.of(
                "\"", "\\", "\n", "\t", " ", "#", ": ", "é", "\u0085", "\u007f", "\u2028", "😀", "a", "${HOME}");
        Seeds.forEach(20, seed -> {
            var random = new Random(seed * 7919);
            var text = new StringBuilder();
            random.ints(8, 0, pieces.size()).forEach(index -> text.append(pieces.get(index)));
            var metadata = Map.of(text.toString(), text.toString(), "port", "8080");

            var key = Naming.keepRegistered(client, "svc", "one", "host:1", metadata, LONG_TTL);

            assertThat(naming.endpoints("svc")).containsExactly(new ServiceEndpoint("one", "host:1", metadata));
            key.close();
        });
    }
}
