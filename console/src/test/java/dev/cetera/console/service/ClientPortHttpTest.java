package dev.cetera.console.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpClient;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClientPortHttpTest {
    @ParameterizedTest
    @CsvSource({
        ":2379, http://127.0.0.1:2379/metrics",
        "localhost, http://localhost:2379/metrics",
        "HTTPS://localhost:1/, https://localhost:1/metrics",
        "dns:///[::1]:1, http://[::1]:1/metrics"
    })
    void everySpellingOfAnEndpointHasMetrics(String endpoint, String uri) {
        try (var client = new ClientPortHttp(HttpClient.newBuilder(), null, 1)) {
            assertThat(client.uri(endpoint, "/metrics")).hasToString(uri);
        }
    }
}
