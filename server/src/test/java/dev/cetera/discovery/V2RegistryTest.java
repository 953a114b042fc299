package dev.cetera.discovery;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import dev.cetera.discovery.Registry.Registration;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The v2 protocol against scripted responses. `DiscoveryInteropTest` uses a real etcd.
class V2RegistryTest {
    private static final Registration SELF = new Registration("a1", "a=http://127.0.0.1:1");
    private static final String NODE_A = "{'key':'/t/a1','value':'a=http://127.0.0.1:1','createdIndex':6}";
    private static final String NODE_B = "{'key':'/t/b2','value':'b=http://127.0.0.1:2','createdIndex':5}";
    private static final String NODE_C = "{'key':'/t/c3','value':'c=http://127.0.0.1:3','createdIndex':4}";

    private final Queue<String> responses = new ConcurrentLinkedQueue<>();
    private final Queue<String> requests = new ConcurrentLinkedQueue<>();
    private final List<Long> backoffSeconds = new ArrayList<>();
    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    private final String address = "127.0.0.1:" + server.getAddress().getPort();

    V2RegistryTest() throws IOException {
        server.createContext("/", exchange -> {
            var form = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
            requests.add((exchange.getRequestMethod() + " " + exchange.getRequestURI() + " " + form).strip());
            var response = Objects.requireNonNullElse(responses.poll(), "404 unexpected request");
            exchange.getResponseHeaders().add("X-Etcd-Index", "9");
            exchange.sendResponseHeaders(Integer.parseInt(response.substring(0, 3)), 0);
            exchange.getResponseBody()
                    .write(response.substring(3).replace('\'', '"').getBytes(UTF_8));
            exchange.close();
        });
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private static String sizeResponse(String value) {
        return "200 {'node':{'value':'" + value + "'}}";
    }

    private static String listingResponse(String... nodes) {
        return Stream.of(nodes).collect(Collectors.joining(",", "200 {'node':{'nodes':[", "]}}"));
    }

    private void recordBackoff(Duration duration) {
        backoffSeconds.add(duration.toSeconds());
    }

    private String join(String... script) throws Exception {
        responses.addAll(List.of(script));
        try (var registry = new V2Registry("http://" + address + "/t/", "")) {
            return new Rendezvous(registry, this::recordBackoff).join("a", SELF);
        }
    }

    @Test
    void registersAndWaitsForTheOtherMembers() throws Exception {
        var historyCleared = "400 {'errorCode':401}";

        assertThat(join(
                        sizeResponse("2"),
                        "200 {'node':{}}",
                        "201 {'node':{}}",
                        listingResponse(NODE_A),
                        historyCleared,
                        listingResponse(NODE_A, NODE_B)))
                .isEqualTo("b=http://127.0.0.1:2,a=http://127.0.0.1:1");
        assertThat(requests)
                .containsExactly(
                        "GET /t/_config/size",
                        "GET /t",
                        "PUT /t/a1?prevExist=false value=a%3Dhttp%3A%2F%2F127.0.0.1%3A1",
                        "GET /t",
                        "GET /t?wait=true&recursive=true&waitIndex=10",
                        "GET /t");
    }

    @Test
    void retriesWithBackoffAndAcceptsItsOwnTimedOutRegistration() throws Exception {
        Stream.generate(() -> "503").limit(9).forEach(responses::add);

        assertThat(join(
                        sizeResponse("1"),
                        listingResponse(),
                        "500",
                        "412 {'errorCode':105}",
                        listingResponse(),
                        "200",
                        listingResponse(NODE_A)))
                .isEqualTo(SELF.urls());
        assertThat(backoffSeconds).containsExactly(2L, 4L, 8L, 16L, 32L, 64L, 128L, 256L, 256L, 2L, 2L);
    }

    @Test
    void doesNotRegisterInAFullCluster() {
        assertThatThrownBy(() -> join(sizeResponse("2"), listingResponse(NODE_B, NODE_C)))
                .isInstanceOf(ClusterFullException.class);
        assertThat(requests).noneMatch(request -> request.startsWith("PUT"));
    }

    @Test
    void losingTheRaceForTheLastSlotReportsClusterFull() {
        assertThatThrownBy(() -> join(
                        sizeResponse("2"),
                        listingResponse(NODE_C),
                        "201 {'node':{}}",
                        listingResponse(NODE_A, NODE_B, NODE_C)))
                .isInstanceOf(ClusterFullException.class);
    }

    @Test
    void rejectsARepeatedRegistration() {
        assertThatThrownBy(() -> join(sizeResponse("2"), listingResponse(NODE_A)))
                .hasMessageStartingWith("member \"a\" has previously registered with discovery service token (http://")
                .hasMessageContaining("/[hidden])");
    }

    @Test
    void rejectsDuplicateNamesAndInvalidUrlsOfOtherMembers() {
        var created = "201 {'node':{}}";
        assertThatThrownBy(() -> join(
                        sizeResponse("2"),
                        listingResponse(),
                        created,
                        listingResponse(NODE_A, NODE_B.replace("b=", "a="))))
                .hasMessageStartingWith("discovery: found duplicate name");
        assertThatThrownBy(() -> join(
                        sizeResponse("2"),
                        listingResponse(),
                        created,
                        listingResponse(NODE_A, NODE_B.replace("http", "ftp"))))
                .hasMessageStartingWith("discovery: invalid URL");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "200 {'node':{'value':'0'}} | discovery: size key is bad",
                "200 {'node':{'value':'three'}} | discovery: size key is bad",
                "200 {'node':{'value':'99999999999'}} | discovery: size key is bad",
                "200 <html> | discovery: bad discovery endpoint",
                "200 {} | discovery: bad discovery endpoint",
                "404 | discovery: bad discovery endpoint",
                "404 {'errorCode':100,'message':'Key not found','cause':'/t','index':7} | 100: Key not found (/t) [7]"
            })
    void reportsInvalidServiceResponses(String response, String message) {
        assertThatThrownBy(() -> join(response)).isInstanceOf(IOException.class).hasMessage(message);
    }

    @ParameterizedTest
    @ValueSource(strings = {"token", "ftp://127.0.0.1/t", "http://127.0.0.1/a b", "http://127.0.0.1:99999/t"})
    void rejectsAnInvalidDiscoveryUrl(String url) {
        assertThatThrownBy(() -> new V2Registry(url, "").close()).hasMessageStartingWith("invalid discovery URL");
    }

    @Test
    void observesAFullClusterThroughAProxy() throws Exception {
        responses.addAll(List.of(sizeResponse("2"), listingResponse(NODE_A, NODE_B, NODE_C)));

        try (var registry = new V2Registry("http://" + address + "/t", address)) {
            assertThat(new Rendezvous(registry, this::recordBackoff).observe())
                    .isEqualTo("c=http://127.0.0.1:3,b=http://127.0.0.1:2");
        }
        // Only a request to a proxy has an absolute URL.
        assertThat(requests)
                .containsExactly("GET http://" + address + "/t/_config/size", "GET http://" + address + "/t");
    }
}
