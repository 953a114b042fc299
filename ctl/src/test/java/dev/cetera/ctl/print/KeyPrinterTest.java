package dev.cetera.ctl.print;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.WatchResponse;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class KeyPrinterTest {
    private static String json(WatchResponse response) throws Printable.UnsupportedFormatException {
        var bytes = new ByteArrayOutputStream();
        var stream = new PrintStream(bytes, true, StandardCharsets.UTF_8);
        KeyPrinter.watch(response)
                .print(Format.JSON, new Output(stream, Output.Encoding.RAW, Output.KeyValueMode.KEYS_AND_VALUES));
        return bytes.toString(StandardCharsets.UTF_8);
    }

    @Test
    void canceledWatchPrintsEmptyEventsIfCompactedAndOtherwiseNull() throws Exception {
        var canceled = WatchResponse.newBuilder().setCanceled(true);
        assertThat(json(canceled.build()))
                .isEqualTo(
                        "{\"Header\":{},\"Events\":null,\"CompactRevision\":0,\"Canceled\":true,\"Created\":false}\n");
        assertThat(json(canceled.setCompactRevision(7).build()))
                .isEqualTo("{\"Header\":{},\"Events\":[],\"CompactRevision\":7,\"Canceled\":true,\"Created\":false}\n");
    }
}
