package dev.cetera.lab.client;

import dev.cetera.client.Client;
import dev.cetera.client.DeadlineException;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Tls;
import dev.cetera.client.WatchOption;
import java.time.Duration;

/// An application of the client, which [LibraryVersionsInteropTest] runs with other library versions. Its arguments are
/// a plaintext endpoint, a TLS endpoint and an endpoint that refuses connections.
final class LibraryVersionsApplication {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private LibraryVersionsApplication() {}

    public static void main(String[] arguments) {
        try (var client =
                Client.builder().endpoints(arguments[0]).timeout(TIMEOUT).connect()) {
            long revision = client.kv().put("colour", "green").header().revision();
            try (var batches =
                    client.watch().open(KeyRange.prefix("colour"), WatchOption.DEFAULTS.withStartRevision(revision))) {
                System.out.println(
                        "watched " + batches.next().events().get(0).kv().value().string());
            }
        }
        var tls = Tls.system().withoutVerification();
        try (var client = Client.builder()
                .endpoints(arguments[1])
                .tls(tls)
                .timeout(TIMEOUT)
                .connect()) {
            System.out.println("over TLS "
                    + client.kv().get("colour").first().orElseThrow().value().string());
        }
        try (var client = Client.connect(arguments[2])) {
            System.out.println(connectionError(client));
        }
    }

    private static String connectionError(Client client) {
        var reason = "";
        for (int i = 0; i < 300 && !reason.contains("refused"); i++) {
            try {
                client.kv().within(Duration.ofMillis(100)).get("colour");
            } catch (DeadlineException e) {
                reason = String.valueOf(e.getCause());
            }
        }
        return reason;
    }
}
