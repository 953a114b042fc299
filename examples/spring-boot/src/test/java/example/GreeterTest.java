package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.cetera.junit.CeteraCluster;
import dev.cetera.junit.CeteraTest;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;

@CeteraTest
class GreeterTest {
    private final HttpClient http = HttpClient.newHttpClient();

    @Test
    void usesEtcdForConfigurationDataHealthAndMetrics(CeteraCluster cluster) throws Exception {
        cluster.client().kv().put("/config/greeter/greeting/text", "Welcome");
        var endpoints = "--cetera.endpoints=" + cluster.member(0).endpoint();

        try (var context = SpringApplication.run(Greeter.class, endpoints, "--server.port=0")) {
            var base = "http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port");

            assertEquals("Welcome, visitor 1", get(base + "/").body());
            var health = get(base + "/actuator/health/cetera");
            assertTrue(health.body().contains("\"UP\""), health.body());
            var puts = get(base + "/actuator/metrics/cetera.client.requests?tag=method:etcdserverpb.KV/Put");
            assertEquals(200, puts.statusCode());

            cluster.member(0).kill();

            assertEquals(503, get(base + "/actuator/health").statusCode());
        }
    }

    private HttpResponse<String> get(String url) throws Exception {
        return http.send(HttpRequest.newBuilder(URI.create(url)).build(), HttpResponse.BodyHandlers.ofString());
    }
}
