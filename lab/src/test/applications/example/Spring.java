package example;

import dev.cetera.client.Client;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/// Writes and reads a key with the starter's client.
@SpringBootApplication
public class Spring {
    public static void main(String[] arguments) {
        try (var context = SpringApplication.run(Spring.class, arguments)) {
            var kv = context.getBean(Client.class).kv();
            kv.put("sky", "blue");
            System.out.println("over TLS " + kv.get("sky").first().orElseThrow().value().string());
        }
    }
}
