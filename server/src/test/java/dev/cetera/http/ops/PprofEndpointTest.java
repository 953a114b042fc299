package dev.cetera.http.ops;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.http.Request;
import dev.cetera.http.Response;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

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
    void theCommandLineHidesPasswords() {
        var args = List.of("--join-password=a=b", "-discovery-password", "-password", "--name", "password");
        assertThat(PprofEndpoint.withoutPasswords(args))
                .containsExactly("--join-password=[hidden]", "-discovery-password", "[hidden]", "--name", "password");
    }

    @Test
    void goroutineHeapAndCmdlineProfilesAreText() throws Exception {
        assertThat(get("goroutine", "debug=2").body().toStringUtf8()).contains("java.lang.Thread.State");
        assertThat(get("heap", "debug=1").body().toStringUtf8()).contains("java.lang.String");
        assertThat(get("cmdline", "").body().toStringUtf8()).contains("java");
    }

    @Test
    void aProfileIsARecordingOfTheFlightRecorder() throws Exception {
        var response = get("profile", "seconds=1");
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
