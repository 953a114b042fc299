package dev.cetera.http.ops;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.http.Request;
import dev.cetera.http.Response;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import jdk.jfr.Configuration;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PprofEndpointTest {
    private final PprofEndpoint pprofEndpoint = new PprofEndpoint();

    private Response get(String path, String query) throws Exception {
        var reply = new CompletableFuture<Response>();
        pprofEndpoint.serve(
                new Request("GET", "/debug/pprof/" + path, query, new DefaultHttpHeaders(), ByteString.EMPTY),
                reply::complete);
        return reply.get(60, TimeUnit.SECONDS);
    }

    @Test
    void indexLinksToTheProfiles() throws Exception {
        assertThat(get("", "").body().toStringUtf8())
                .contains("href=\"profile?seconds=30\"")
                .contains("href=\"heap?debug=1\"");
    }

    @Test
    void goroutineAndHeapProfilesAreTextAndCmdlineIsEmpty() throws Exception {
        assertThat(get("goroutine", "debug=2").body().toStringUtf8()).contains("java.lang.Thread.State");
        assertThat(get("heap", "debug=1").body().toStringUtf8()).contains("java.lang.String");
        assertThat(get("cmdline", "").body().toStringUtf8()).isEmpty();
    }

    /// The events of a recording that runs beside it are in the same files of the JVM.
    @Test
    void aProfileIsAFlightRecordingWithoutSecrets(@TempDir Path dir) throws Exception {
        Response response;
        try (var other = new Recording(Configuration.getConfiguration("profile"))) {
            other.start();
            response = get("profile", "seconds=1");
        }

        var file = Files.write(dir.resolve("profile.jfr"), response.body().toByteArray());
        assertThat(RecordingFile.readAllEvents(file))
                .extracting(event -> event.getEventType().getName())
                .contains("jdk.GCConfiguration", "jdk.ThreadSleep")
                .doesNotContain(
                        "jdk.InitialEnvironmentVariable",
                        "jdk.InitialSystemProperty",
                        "jdk.JVMInformation",
                        "jdk.SystemProcess");
        assertThat(response.body().toString(StandardCharsets.ISO_8859_1))
                .doesNotContain(String.valueOf(System.getenv("PATH")), System.getProperty("java.home"));
        assertThat(response.status()).isEqualTo(200);
        assertThat(response.body().substring(0, 3).toStringUtf8()).isEqualTo("FLR");
        assertThat(response.headers()).containsEntry("Content-Disposition", "attachment; filename=\"profile.jfr\"");
    }

    @Test
    void unknownProfileAndInvalidDurationAreRejected() throws Exception {
        assertThat(get("nosuch", "").status()).isEqualTo(404);
        assertThat(get("nosuch", "").body().toStringUtf8()).isEqualTo("Unknown profile\n");
        assertThat(get("profile", "seconds=-1").status()).isEqualTo(400);
    }
}
