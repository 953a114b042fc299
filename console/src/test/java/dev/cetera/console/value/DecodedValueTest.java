package dev.cetera.console.value;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.cetera.console.value.DecodedValue.Format;
import dev.cetera.testkit.Seeds;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

class DecodedValueTest {
    private static final int LIMIT = 10_000;
    private static final byte[] POD = kubernetesObject(
            "v1",
            "Pod",
            message(
                    1, message(1, "web", 2, "", 8, message(1, 86_400), 11, message(1, "app", 2, "true")),
                    2, message(2, message(1, "main", 6, message(2, 0, 3, 80)), 99, message(1, "new", 2, 7))));

    /// Encodes pairs of field number and value.
    private static ByteString message(Object... fields) {
        var message = UnknownFieldSet.newBuilder();
        for (int i = 0; i < fields.length; i += 2) {
            int number = (Integer) fields[i];
            switch (fields[i + 1]) {
                case Integer value -> message.mergeVarintField(number, value);
                case String value -> message.mergeLengthDelimitedField(number, ByteString.copyFromUtf8(value));
                default -> message.mergeLengthDelimitedField(number, (ByteString) fields[i + 1]);
            }
        }
        return message.build().toByteString();
    }

    private static byte[] kubernetesObject(String apiVersion, String kind, ByteString body) {
        return ByteString.copyFromUtf8("k8s\0")
                .concat(message(1, message(1, apiVersion, 2, kind), 2, body))
                .toByteArray();
    }

    private static DecodedValue decode(String text) {
        return new DecodedValue(text.getBytes(UTF_8));
    }

    @Test
    void aRemovedKubernetesObjectIsDecodedInADiff() {
        assertThat(LineDiff.ofValues(POD, new byte[0]).lines())
                .contains(new LineDiff.Line(LineDiff.Change.REMOVED, "kind: Pod"));
    }

    @Test
    void aKubernetesObjectHasNamedFieldsAndNumbersForUnknownOnes() {
        var value = new DecodedValue(POD);
        assertThat(value.kind()).isEqualTo("v1 Pod");
        assertThat(DecodedValue.summary(Arrays.copyOf(POD, 20))).isEqualTo("Pod (v1)");
        assertThat(value.render(null, LIMIT).text()).isEqualTo("""
                apiVersion: v1
                kind: Pod
                metadata:
                  name: web
                  creationTimestamp: 1970-01-02T00:00:00Z
                  labels:
                    app: 'true'
                spec:
                  containers:
                  - name: main
                    ports:
                    - containerPort: 80
                  '#99':
                    '#1': new
                    '#2': 7
                """);
    }

    @Test
    void damagedObjectsAreRenderedInEveryFormat() {
        for (long seed : Seeds.of(1)) {
            var random = new Random(seed);
            for (int i = 0; i < 1000; i++) {
                var damaged = POD.clone();
                damaged[random.nextInt(damaged.length)] = (byte) random.nextInt();
                var value = new DecodedValue(damaged);
                assertThat(value.formats())
                        .allSatisfy(
                                format -> assertThat(value.render(format, LIMIT).text())
                                        .isNotEmpty()
                                        .doesNotContain("\0"));
            }
        }
    }

    @Test
    void deepNestingDoesNotOverflowTheStack() {
        var nested = message(1, 1);
        for (int i = 0; i < 3000; i++) {
            nested = message(2, nested);
        }
        assertThat(new DecodedValue(kubernetesObject("x/v1", "Deep", nested)).kind())
                .isEqualTo("x/v1 Deep");
        assertThat(decode("[".repeat(100_000) + "]".repeat(100_000)).formats())
                .containsExactly(Format.TEXT, Format.HEX);
    }

    @Test
    void jsonKeepsItsNumbersAndNulls() {
        var value = decode("{\"n\":12345678901234567890123,\"f\":1.50,\"z\":null,\"s\":\"<b>\"}");
        assertThat(value.render(null, LIMIT).text())
                .isEqualTo("{\n  \"n\": 12345678901234567890123,\n  \"f\": 1.50,\n  \"z\": null,\n  \"s\": \"<b>\"\n}");
        assertThat(value.render(Format.YAML, LIMIT).text())
                .isEqualTo("n: 12345678901234567890123\nf: 1.50\nz: null\ns: <b>\n");
    }

    @Test
    void managedFieldsAppearOnlyInJson() {
        var value = decode("{\"apiVersion\":\"v1\",\"kind\":\"K\",\"metadata\":{\"managedFields\":[\"owner\"]}}");
        assertThat(value.render(Format.YAML, LIMIT).text()).doesNotContain("owner");
        assertThat(value.render(Format.JSON, LIMIT).text()).contains("owner");
    }

    /// The three bytes decode to one replacement character, which also takes three bytes.
    @Test
    void truncatedUtf8IsNotJson() {
        byte[] value = {'[', '"', (byte) 0xf0, (byte) 0x9f, (byte) 0x98, '"', ']'};
        assertThat(new DecodedValue(value).formats()).containsExactly(Format.HEX, Format.TEXT);
        assertThat(decode("[\"" + Character.toString(0xfffd) + "\"]").formats()).startsWith(Format.JSON);
    }

    @Test
    void preferredFormatIsListedFirst() {
        assertThat(decode("a: 1\nb: 2\n").formats()).containsExactly(Format.YAML, Format.TEXT, Format.HEX);
        assertThat(decode("{a: 1}").formats()).containsExactly(Format.TEXT, Format.HEX);
        assertThat(decode("{} {}").formats()).containsExactly(Format.TEXT, Format.HEX);
        assertThat(decode("a\0").render(Format.JSON, LIMIT).text())
                .isEqualTo("00000000  61 00" + " ".repeat(44) + "a.\n");
    }

    @Test
    void everyFormatIsTruncatedAtTheLimit() {
        var value = decode("[".repeat(90) + "1,".repeat(5000) + "1" + "]".repeat(90));
        assertThat(value.formats()).hasSize(4).allSatisfy(format -> {
            assertThat(value.render(format, LIMIT).truncated()).isTrue();
            assertThat(value.render(format, LIMIT).text()).hasSize(LIMIT);
        });
    }
}
