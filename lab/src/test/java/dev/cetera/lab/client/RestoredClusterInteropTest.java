package dev.cetera.lab.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.client.Client;
import dev.cetera.client.ClientException;
import dev.cetera.client.HistoryChangedException;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Value;
import dev.cetera.client.concurrency.Election;
import dev.cetera.client.concurrency.Mutex;
import dev.cetera.client.concurrency.Session;
import dev.cetera.client.leasing.Leasing;
import dev.cetera.client.mirror.Mirror;
import dev.cetera.client.naming.Naming;
import dev.cetera.client.ordering.OrderedKV;
import dev.cetera.lab.cluster.Directories;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A client's state when its member is restored from a snapshot, with the same cluster ID.
@Tag("interop")
class RestoredClusterInteropTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @RegisterExtension
    final TestScope scope = new TestScope();

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void recipesFollowTheRestoredStoreOrEnd(boolean isEtcd) throws Exception {
        var program = isEtcd ? Program.etcd("3.7") : Program.underTest().withFlags("--initial-cluster-release=3.7");
        var member = scope.closing(Member.create(scope.directory(), "solo")).start(program);
        var client = scope.closing(Client.connect(member.endpoint()));
        var keys = KeyRange.prefix("config/");
        var file = scope.directory().resolve("snapshot.db");
        client.kv().put("config/mode", "saved");
        var mutex = new Mutex(Session.open(client, Duration.ofHours(1)), "m");
        var earlierHolder = mutex.lock();
        var waiter = CompletableFuture.supplyAsync(mutex::lock, Thread::startVirtualThread);
        Await.await(
                "two in the queue",
                TIMEOUT,
                () -> client.kv().get(KeyRange.prefix("m/")).count() == 2);
        try (var snapshot = client.maintenance().snapshot()) {
            snapshot.saveTo(file);
        }
        earlierHolder.unlock();
        var laterGuard = waiter.get().guardedTxn();
        assertThat(client.kv().commit(laterGuard).succeeded()).isTrue();
        var view = client.view(keys);
        var changes = Mirror.of(client, keys).changes();
        for (int i = 0; i < 20; i++) {
            client.kv().put("config/" + i, "lost");
        }
        var ordered = OrderedKV.over(client.kv());
        ordered.put("config/mode", "lost");
        var leasing = scope.closing(Leasing.open(client, "leasing/")).kv();
        leasing.get("config/mode");
        var mirror = Mirror.of(client, keys);
        var registration = Naming.keepRegistered(client, "service", "host:1", Duration.ofSeconds(5));
        var naming = new Naming(client.kv());
        naming.unregister("service", "host:1");
        Await.await(
                "the deleted address is back",
                TIMEOUT,
                () -> naming.addresses("service").size() == 1);
        var leadership = new Election("e").campaign(Session.open(client, Duration.ofSeconds(10)), Value.of("me"));

        member.kill();
        Directories.delete(member.dataDir());
        var restore = new ProcessBuilder(
                ReferencePrograms.path("etcdctl-3.7", "etcdutl").toString(),
                "snapshot",
                "restore",
                file.toString(),
                "--name=solo",
                "--data-dir=" + member.dataDir(),
                "--initial-cluster=solo=" + member.peerUrl(),
                "--initial-advertise-peer-urls=" + member.peerUrl());
        assertThat(restore.redirectError(ProcessBuilder.Redirect.DISCARD)
                        .start()
                        .waitFor())
                .isZero();
        member.start(program);

        assertThat(client.kv().get(KeyRange.prefix("m/")).count()).isEqualTo(2);
        assertThat(client.kv().commit(earlierHolder.guardedTxn()).succeeded()).isTrue();
        assertThat(client.kv().commit(laterGuard).succeeded()).isFalse();
        var restored = client.kv().get(keys).kvs();
        Await.await("the view is restored", TIMEOUT, () -> view.all().equals(restored) && view.isCurrent());
        Await.await(
                "the cache is dropped",
                TIMEOUT,
                () -> leasing.get("config/mode").kvs().equals(restored));
        Await.await(
                "the address is back",
                TIMEOUT,
                () -> naming.addresses("service").size() == 1 && registration.exists());
        Await.await("the leadership has ended", TIMEOUT, () -> !leadership.isAlive());
        assertThatThrownBy(() -> changes.forEachRemaining(_ -> {})).isInstanceOf(HistoryChangedException.class);
        assertThatThrownBy(mirror::changes).isInstanceOf(HistoryChangedException.class);
        assertThatThrownBy(() -> ordered.get("config/mode")).isInstanceOf(ClientException.class);
        registration.close();
        Await.await(
                "the address is gone",
                TIMEOUT,
                () -> naming.addresses("service").isEmpty());
    }

    /// The lease, the cluster ID and the revision do not show the loss, as after a restore with `--bump-revision`.
    @Test
    void lockIsLostIfItsKeyIsGoneAfterAReconnection() throws Exception {
        var member = scope.closing(Member.create(scope.directory(), "solo")).start(Program.etcd("3.7"));
        var client = scope.closing(Client.connect(member.endpoint()));
        var session = Session.open(client, Duration.ofSeconds(30));
        client.kv().delete(new Mutex(session, "m").lock().key());
        member.kill();
        member.start(member.program());
        assertThat(session.lost()).succeedsWithin(TIMEOUT).isInstanceOf(ClientException.class);
    }
}
