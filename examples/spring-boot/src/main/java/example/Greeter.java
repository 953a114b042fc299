package example;

import dev.cetera.client.Client;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/// Greets with a text from etcd, and counts the visits there. Thread-safe.
@SpringBootApplication
@RestController
public class Greeter {
    private final Client client;
    private final String text;

    Greeter(Client client, @Value("${greeting.text}") String text) {
        this.client = client;
        this.text = text;
    }

    public static void main(String[] args) {
        SpringApplication.run(Greeter.class, args);
    }

    @GetMapping(path = "/", produces = MediaType.TEXT_PLAIN_VALUE)
    String greet() {
        // A key's version is the number of its puts.
        client.kv().put("visits", "");
        return text + ", visitor "
                + client.kv().get("visits").first().orElseThrow().version();
    }
}
