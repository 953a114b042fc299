package example;

import dev.cetera.client.Client;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/// Writes and watches a key at the endpoint in its argument.
public class PutAndWatch {
    public static void main(String[] arguments) throws Exception {
        var builder = Client.builder().endpoints(arguments[0]).timeout(Duration.ofSeconds(60));
        try (var client = builder.connect()) {
            client.kv().delete("colour");
            try (var batches = client.watch().open("colour")) {
                client.kv().put("colour", "green");
                var event = batches.next().events().get(0);
                System.out.println("watched " + event.kv().value().string());
            }
            if (Files.readString(Path.of("/proc/self/maps")).contains("shaded_netty_transport_native_epoll")) {
                System.out.println("epoll is loaded");
            }
        } catch (IllegalStateException e) {
            System.out.println("cannot start: " + e.getMessage());
        }
    }
}
