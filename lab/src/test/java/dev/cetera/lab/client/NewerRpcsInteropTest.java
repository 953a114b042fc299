package dev.cetera.lab.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.client.Client;
import dev.cetera.client.GetOption;
import dev.cetera.client.GetResponse;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.client.WatchOption;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The client's calls of etcd 3.4 to 3.7, against Go etcd.
@Tag("interop")
class NewerRpcsInteropTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @RegisterExtension
    final TestScope scope = new TestScope();

    private Client connect(String release) throws Exception {
        var member =
                scope.closing(Member.create(scope.directory(), "a")).start(Program.etcd(release), "--unsafe-no-fsync");
        return scope.closing(
                Client.builder().endpoints(member.endpoint()).timeout(TIMEOUT).connect());
    }

    @Test
    void maintenanceAndAuthReportTheNewFields() throws Exception {
        var client = connect("3.7");
        var endpoint = client.endpoints().getFirst();
        var maintenance = client.maintenance();
        long revision = client.kv().put("a", "1").header().revision();

        Await.await(
                "a storage version",
                TIMEOUT,
                () -> maintenance.status(endpoint).storageVersion().equals("3.7.0"));
        assertThat(maintenance.status(endpoint).dbSizeQuota()).isEqualTo(2L << 30);
        assertThat(maintenance.hashKv(endpoint, 0).hashRevision()).isEqualTo(revision);
        try (var snapshot = maintenance.snapshot()) {
            assertThat(snapshot.readAllBytes()).isNotEmpty();
            assertThat(snapshot.storageVersion()).isEqualTo("3.7.0");
        }
        assertThat(client.cluster().listSerializable().members()).hasSize(1);

        var statusBefore = client.auth().status();
        client.auth().addUserWithoutPassword("certified");
        assertThat(statusBefore.enabled()).isFalse();
        assertThat(client.auth().status().authRevision()).isEqualTo(statusBefore.authRevision() + 1);

        assertThat(maintenance.validateDowngrade("3.6").clusterVersion()).isEqualTo("3.7");
        assertThat(maintenance.status(endpoint).downgradeTarget()).isEmpty();
        maintenance.enableDowngrade("3.6");
        assertThat(maintenance.status(endpoint).downgradeTarget()).contains("3.6.0");
        maintenance.cancelDowngrade();
        assertThat(maintenance.status(endpoint).downgradeTarget()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.6", "3.7"})
    void rangeStreamIsChunkedOn37AndFallsBackOn36(String release) throws Exception {
        var client = connect(release);
        for (int i = 10; i < 50; i++) {
            client.kv().put("k" + i, "v");
        }
        var keys = KeyRange.prefix("k");
        var option = GetOption.DEFAULTS.withLimit(35);
        var unaryResponse = client.kv().get(keys, option);
        var chunks = new ArrayList<List<KeyValue>>();

        var summary = client.kv().stream(keys, option, chunks::add);

        assertThat(summary).isEqualTo(new GetResponse(unaryResponse.header(), List.of(), true, 40));
        assertThat(chunks.stream().flatMap(List::stream)).isEqualTo(unaryResponse.kvs());
        assertThat(chunks.size() > 1).isEqualTo(release.equals("3.7"));
        var consumerError = new IllegalStateException("enough");
        assertThatThrownBy(() -> client.kv().stream(keys, option, _ -> {
                    throw consumerError;
                }))
                .isSameAs(consumerError);

        try (var batches = client.watch().open(keys, WatchOption.DEFAULTS.withProgress())) {
            client.watch().requestProgress();
            var batch = batches.poll(TIMEOUT).orElseThrow();
            assertThat(batch.isProgress()).isTrue();
            assertThat(batch.header().revision())
                    .isEqualTo(unaryResponse.header().revision());
        }
    }
}
