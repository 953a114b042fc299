package dev.cetera.ctl.print;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.mvccpb.KeyValue;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/// A long list of keys is printed in parts, and by other code than a single key.
class LongListTest {
    private static RangeResponse generate() {
        var random = new Random(1);
        var response = RangeResponse.newBuilder().setCount(3000);
        for (int i = 0; i < response.getCount(); i++) {
            var value = new byte[random.nextInt(3) * 50];
            random.nextBytes(value);
            response.addKvs(KeyValue.newBuilder()
                    .setKey(ByteString.copyFromUtf8("k".repeat(random.nextInt(3))))
                    .setCreateRevision(random.nextInt(2))
                    .setModRevision(random.nextInt(3))
                    .setVersion(random.nextInt(4))
                    .setValue(ByteString.copyFrom(value))
                    .setLease(random.nextBoolean() ? 0 : random.nextLong()));
        }
        return response.build();
    }

    private static ByteArrayOutputStream print(RangeResponse response, Format format) throws Exception {
        var bytes = new ByteArrayOutputStream();
        var out = new Output(
                new PrintStream(bytes, false, UTF_8), Output.Encoding.RAW, Output.KeyValueMode.KEYS_AND_VALUES);
        KeyPrinter.range(response).print(format, out);
        return bytes;
    }

    @Test
    void itsJsonIsThatOfItsKeys() throws Exception {
        var response = generate();
        var keys = response.getKvsList().stream().map(JsonPrinter::of).collect(Collectors.joining(","));

        assertThat(print(response, Format.JSON).toString(UTF_8)).isEqualTo("{\"kvs\":[" + keys + "],\"count\":3000}\n");
    }

    @Test
    void itsProtobufIsTheResponse() throws Exception {
        var response = generate();

        assertThat(print(response, Format.PROTOBUF).toByteArray()).isEqualTo(response.toByteArray());
    }
}
