package dev.cetera.http.v2;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import dev.cetera.golang.GoJson;
import dev.cetera.v2.V2Outcome;
import dev.cetera.v2.V2Store;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

final class BodyTest {
    /// Encodes each chunk separately, as a connection does.
    private static String drain(Body body, int chars) {
        var text = new StringBuilder();
        while (!body.isEmpty()) {
            var chunk = new StringBuilder();
            body.drainTo(chunk, chars);
            assertThat(chunk.length()).isLessThanOrEqualTo(6 * (chars + 1));
            text.append(new String(chunk.toString().getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8));
        }
        return text.toString();
    }

    @Test
    void chunksNeverSplitASurrogatePair() {
        var text = "a😀<😀😀\n世".repeat(5);
        for (int chars = 1; chars < 10; chars++) {
            assertThat(drain(new Body().appendRaw("😀").appendString(text), chars))
                    .isEqualTo("😀" + GoJson.quote(text));
        }
    }

    @Test
    void listingJsonIsIndependentOfChunkSize() {
        var store = new V2Store();
        for (int i = 0; i < 30; i++) {
            var _ = store.set("/1/" + i % 3 + "/" + i, "v".repeat(i));
        }
        var listing = ((V2Outcome.Listed) store.read("/1", V2Store.Depth.TREE, 0)).listing();
        var expected = drain(KeysJson.listing(listing, _ -> {}), 1 << 20);
        var root = JsonParser.parseString(expected).getAsJsonObject().getAsJsonObject("node");
        assertThat(root.getAsJsonArray("nodes")).hasSize(3);
        assertThat(drain(KeysJson.listing(listing, _ -> {}), 7)).isEqualTo(expected);
    }
}
