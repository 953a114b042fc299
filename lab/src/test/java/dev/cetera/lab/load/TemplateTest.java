package dev.cetera.lab.load;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.testkit.Seeds;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("release")
class TemplateTest {
    @Test
    void aFilledTemplateIsTheRequestThatProtobufWouldEncode() {
        Seeds.forEach(200, seed -> {
            var random = new Random(seed);
            int keySize = 4 + random.nextInt(20);
            int key = random.nextInt(60_000);

            var template = Template.of(
                    RangeRequest.newBuilder()
                            .setKey(Template.placeholder(keySize))
                            .setLimit(7)
                            .build()
                            .toByteArray(),
                    keySize);
            byte[] expected = RangeRequest.newBuilder()
                    .setKey(referenceKey(key, keySize))
                    .setLimit(7)
                    .build()
                    .toByteArray();
            assertThat(template.forKey(key)).isEqualTo(expected);
        });
    }

    private static ByteString referenceKey(int key, int keySize) {
        return ByteString.copyFrom(("%0" + keySize + "x").formatted(key).getBytes(US_ASCII));
    }
}
