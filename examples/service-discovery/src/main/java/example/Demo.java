package example;

import dev.cetera.client.Client;
import dev.cetera.client.naming.Naming;
import dev.cetera.embed.Cetera;
import dev.cetera.embed.MemberBuilder.Release;
import java.net.URI;
import java.nio.file.Path;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Runs two instances against an embedded member, and shows what a consumer sees before and after the leader leaves.
/// The instances' addresses are only names: nothing listens on them or connects to them.
public final class Demo {
    private Demo() {}

    public static void main(String[] args) throws Exception {
        Logger.getLogger("").setLevel(Level.SEVERE);
        var anyPort = URI.create("http://127.0.0.1:0");
        try (var member = Cetera.builder()
                .dataDir(Path.of("target", "demo.etcd"))
                .clientUrls(anyPort)
                .peerUrls(anyPort)
                .release(Release.LATEST)
                .start(Throwable::printStackTrace)) {
            member.awaitServing(60_000);
            int port = member.clientAddresses().getFirst().getPort();
            try (var client = Client.connect("http://127.0.0.1:" + port)) {
                failOver(client);
            }
        }
    }

    private static void failOver(Client client) {
        var first = new Instance(client, "billing-1:8080");
        first.elected().join();
        try (var second = new Instance(client, "billing-2:8080")) {
            show(client);
            first.close();
            second.elected().join();
            show(client);
        }
    }

    private static void show(Client client) {
        var addresses = new Naming(client.kv()).addresses(Instance.SERVICE);
        var leader = Instance.ELECTION.leader(client).orElseThrow().value().string();
        System.out.println("instances " + addresses + ", leader " + leader);
    }
}
