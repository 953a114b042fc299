package example;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import java.util.concurrent.TimeUnit;

/// Reads with jetcd what Cetera's client has written.
public class BesideJetcd {
    public static void main(String[] arguments) throws Exception {
        try (var jetcd = Client.builder().endpoints(arguments[0]).build()) {
            PutAndWatch.main(arguments);
            var key = ByteSequence.from("colour", UTF_8);
            var response = jetcd.getKVClient().get(key).get(60, TimeUnit.SECONDS);
            System.out.println("jetcd read " + response.getKvs().get(0).getValue().toString(UTF_8));
        }
        System.exit(0); // jetcd may leave threads running
    }
}
