package dev.cetera.http.json;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import dev.cetera.testkit.Seeds;
import java.io.IOException;
import java.io.StringReader;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Compares the syntax check with Gson's strict parser.
final class JsonSyntaxTest {
    private static final String VALID_JSON =
            "{\"a\":[1,-2.5e+3,0,true,false,null,\"x\\n\\u00e9\\\\\"],\"b\":{\"c\":{},\"d\":[]},\"e\":[[{\"f\":\"\"}]]}";
    private static final String MUTATION_CHARS = "{}[]:,\"\\truefalsn0123456789.eE+- u\n\u0001";

    private static boolean accepts(String text) {
        var bytes = text.getBytes(ISO_8859_1);
        try {
            int end = JsonSyntax.validateValue(bytes, 0, bytes.length, "ended");
            return JsonSyntax.skipWhitespace(bytes, end, bytes.length) == bytes.length;
        } catch (MalformedRequestException e) {
            return false;
        }
    }

    private static boolean gsonAccepts(String text) {
        var reader = new JsonReader(new StringReader(text));
        reader.setStrictness(Strictness.STRICT);
        try {
            int depth = 0;
            do {
                switch (reader.peek()) {
                    case BEGIN_OBJECT -> {
                        reader.beginObject();
                        depth++;
                    }
                    case END_OBJECT -> {
                        reader.endObject();
                        depth--;
                    }
                    case BEGIN_ARRAY -> {
                        reader.beginArray();
                        depth++;
                    }
                    case END_ARRAY -> {
                        reader.endArray();
                        depth--;
                    }
                    case NAME -> {
                        var _ = reader.nextName();
                    }
                    case STRING, NUMBER -> {
                        var _ = reader.nextString();
                    }
                    case BOOLEAN -> {
                        var _ = reader.nextBoolean();
                    }
                    case NULL -> reader.nextNull();
                    default -> {
                        return false;
                    }
                }
            } while (depth > 0);
            return reader.peek() == JsonToken.END_DOCUMENT;
        } catch (IOException | IllegalStateException | NumberFormatException e) {
            return false;
        }
    }

    @Test
    void acceptsExactlyWhatStrictGsonAccepts() {
        int acceptedCount = 0;
        for (long seed : Seeds.range(0, 30_000)) {
            var random = new Random(seed);
            var text = new StringBuilder(VALID_JSON);
            for (int i = random.nextInt(3); i >= 0; i--) {
                int index = random.nextInt(text.length());
                var replacement = String.valueOf(MUTATION_CHARS.charAt(random.nextInt(MUTATION_CHARS.length())));
                switch (random.nextInt(3)) {
                    case 0 -> text.deleteCharAt(index);
                    case 1 -> text.insert(index, replacement);
                    default -> text.replace(index, index + 1, replacement);
                }
            }
            boolean accepted = accepts(text.toString());
            acceptedCount += accepted ? 1 : 0;
            assertThat(accepted).as("seed %s: %s", seed, text).isEqualTo(gsonAccepts(text.toString()));
        }
        assertThat(acceptedCount).isBetween(1_000, 29_000);
    }
}
