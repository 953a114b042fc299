package dev.cetera.lab.interop.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Op;
import dev.cetera.client.Txn;
import dev.cetera.config.Config;
import dev.cetera.embed.Cetera;
import dev.cetera.lab.interop.CommandLines;
import dev.cetera.lab.interop.CommandLines.Line;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// `make-mirror` between two prefixes of an embedded member, at the output release 3.3.
class MirrorCommandTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @RegisterExtension
    final TestScope scope = new TestScope();

    private static long count(Client client, String prefix) {
        return client.kv().get(KeyRange.prefix(prefix)).count();
    }

    private String startMember() throws Exception {
        var config = Config.ofFlags(
                "--data-dir=" + scope.directory().resolve("data"),
                "--unsafe-no-fsync",
                "--listen-peer-urls=http://127.0.0.1:0",
                "--listen-client-urls=http://127.0.0.1:0",
                "--advertise-client-urls=http://127.0.0.1:0");
        var member = scope.closing(Cetera.start(config, cause -> System.err.println("the member stopped: " + cause)));
        member.awaitServing(TIMEOUT.toMillis());
        return "http://127.0.0.1:" + member.clientAddresses().getFirst().getPort();
    }

    @Test
    void theFirstCopyEndsAtAKeyThatTheDestinationRefuses() throws Exception {
        var endpoint = startMember();
        var client = scope.closing(Client.connect(endpoint));
        client.kv().commit(Txn.of(Op.put("f/a", "v"), Op.put("f/b", "v".repeat(1_560_000)), Op.put("f/c", "v")));
        var longPrefix = "t".repeat(20_000);

        var result = new CommandLines(endpoint, scope.directory())
                .ceteractl(Line.of("make-mirror --prefix=f/ --dest-prefix=" + longPrefix + " " + endpoint));

        assertThat(result.code()).isOne();
        assertThat(result.err()).isEqualTo("Error: etcdserver: request is too large\n");
        assertThat(count(client, longPrefix)).isOne();
    }

    @Test
    void aLargeDeleteIsMirroredAndAMissedOneIsReported() throws Exception {
        var endpoint = startMember();
        var client = scope.closing(Client.connect(endpoint));
        for (var half : new String[] {"from/a", "from/b"}) {
            client.kv()
                    .commit(Txn.of(IntStream.range(0, 65)
                            .mapToObj(i -> Op.put(half + i, "v"))
                            .toArray(Op[]::new)));
        }
        client.kv().commit(Txn.of(Op.put("to/a0", "old"), Op.put("to/missed", "v"), Op.put("unrelated", "v")));

        var line = Line.of("make-mirror --prefix=from/ --dest-prefix=to/ --command-timeout=1m " + endpoint);
        var mirror = new FutureTask<>(() -> new CommandLines(endpoint, scope.directory()).ceteractl(line));
        var thread = Thread.ofPlatform().daemon().start(mirror);
        try {
            Await.await("the copy", TIMEOUT, () -> count(client, "to/") == 131);
            var copies = client.kv()
                    .get(KeyRange.between(Key.of("to/a"), Key.of("to/c")))
                    .kvs();
            assertThat(copies)
                    .map(KeyValue::modRevision)
                    .hasSize(130)
                    .isSorted()
                    .doesNotHaveDuplicates();
            client.kv().delete(KeyRange.prefix("from/"));
            Await.await("the delete", TIMEOUT, () -> count(client, "to/") == 1 || mirror.isDone());
        } finally {
            thread.interrupt();
        }

        assertThat(count(client, "to/")).isEqualTo(1);
        assertThat(mirror.get().err())
                .startsWith("Copied 130 keys at revision 4. Keys that only the destination has: 1.");
    }
}
