package example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.cetera.junit.CeteraTest;
import dev.cetera.junit.Endpoints;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Any etcd client can use the endpoints.
class JetcdTest {
    @Test
    @CeteraTest(release = "3.5")
    void putsAndGets(@Endpoints List<URI> endpoints) throws Exception {
        try (var client = Client.builder().endpoints(endpoints).build()) {
            var key = ByteSequence.from("greeting", UTF_8);
            client.getKVClient().put(key, ByteSequence.from("hello", UTF_8)).get();

            var found = client.getKVClient().get(key).get().getKvs();

            assertEquals("hello", found.get(0).getValue().toString(UTF_8));
        }
    }
}
