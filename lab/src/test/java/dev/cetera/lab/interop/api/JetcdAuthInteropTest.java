package dev.cetera.lab.interop.api;

import static dev.cetera.testkit.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.auth.Permission;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// jetcd with password authentication, including tokens that become invalid while in use.
@Tag("release")
class JetcdAuthInteropTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /// Exceeds the token TTL of 1 s plus the 0.5 s in which the member detects the expiry.
    private static final Duration TOKEN_IDLE_TIME = Duration.ofSeconds(2);

    @RegisterExtension
    final TestScope scope = new TestScope();

    /// Starts a member on which root has all permissions, and alice may read and write under `hers/`.
    private Member startMemberWithAuth(String... flags) throws IOException, InterruptedException {
        var member = scope.closing(Member.create(scope.directory(), "solo"));
        member.start(Program.underTest(), flags);
        try (var client = Client.builder().endpoints(member.endpoint()).build()) {
            var auth = client.getAuthClient();
            get(auth.userAdd(bytes("root"), bytes("root's")));
            get(auth.roleAdd(bytes("root")));
            get(auth.userGrantRole(bytes("root"), bytes("root")));
            get(auth.userAdd(bytes("alice"), bytes("alice's")));
            get(auth.roleAdd(bytes("writer")));
            get(auth.roleGrantPermission(bytes("writer"), bytes("hers/"), bytes("hers0"), Permission.Type.READWRITE));
            get(auth.userGrantRole(bytes("alice"), bytes("writer")));
            get(auth.authEnable());
            assertThatThrownBy(() -> get(client.getKVClient().get(bytes("hers/"))))
                    .hasMessageContaining("etcdserver: user name is empty");
        }
        return member;
    }

    private Client client(Member member, String user, String password) {
        return scope.closing(Client.builder()
                .endpoints(member.endpoint())
                .user(bytes(user))
                .password(bytes(password))
                .build());
    }

    @Test
    void rolesDetermineWhichKeysAUserCanAccess() throws Exception {
        var member = startMemberWithAuth();
        var kv = client(member, "alice", "alice's").getKVClient();
        get(kv.put(bytes("hers/1"), bytes("x")));
        var prefixOption = GetOption.builder().isPrefix(true).build();
        assertThat(get(kv.get(bytes("hers/"), prefixOption)).getKvs()).hasSize(1);
        assertDenied(kv.put(bytes("other"), bytes("x")));
        assertDenied(
                kv.get(bytes("\0"), GetOption.builder().withRange(bytes("\0")).build()));
        assertDenied(kv.delete(bytes("other")));
        assertDenied(kv.txn()
                .If(new Cmp(bytes("hers/1"), Cmp.Op.EQUAL, CmpTarget.version(99)))
                .Then(Op.put(bytes("other"), bytes("x"), PutOption.DEFAULT))
                .Else(Op.get(bytes("hers/1"), GetOption.DEFAULT))
                .commit());
        assertThatThrownBy(
                        () -> get(client(member, "alice", "wrong").getKVClient().get(bytes("hers/1"))))
                .hasStackTraceContaining("etcdserver: authentication failed, invalid user ID or password");

        var root = client(member, "root", "root's");
        assertThat(get(root.getAuthClient().userGet(bytes("alice"))).getRoles()).containsExactly("writer");
        get(root.getAuthClient().userRevokeRole(bytes("alice"), bytes("writer")));
        assertDenied(kv.put(bytes("hers/1"), bytes("y")));
        get(root.getAuthClient().authDisable());
        var anonymous =
                scope.closing(Client.builder().endpoints(member.endpoint()).build());
        get(anonymous.getKVClient().put(bytes("other"), bytes("z")));
    }

    @Test
    void clientReauthenticatesAfterTokenExpiryAndRestart() throws Exception {
        var member = startMemberWithAuth("--auth-token-ttl=1");
        var alice = client(member, "alice", "alice's");
        var kv = alice.getKVClient();
        var watchedKeys = new CopyOnWriteArrayList<String>();
        try (var _ = alice.getWatchClient()
                .watch(
                        bytes("hers/"),
                        // From the beginning: the put may be faster than the watch.
                        WatchOption.builder().isPrefix(true).withRevision(1).build(),
                        response -> response.getEvents()
                                .forEach(event -> watchedKeys.add(
                                        event.getKeyValue().getKey().toString(UTF_8))))) {
            get(kv.put(bytes("hers/1"), bytes("x")));
            long startNanos = System.nanoTime();
            await("the token has expired", TIMEOUT, () -> System.nanoTime() - startNanos > TOKEN_IDLE_TIME.toNanos());
            get(kv.put(bytes("hers/2"), bytes("x")));
            // A restart invalidates all simple tokens.
            member.kill();
            member.start(Program.underTest(), "--auth-token-ttl=1");
            get(kv.put(bytes("hers/3"), bytes("x")));
            await("the watch resumes", TIMEOUT, () -> watchedKeys.contains("hers/3"));
        }
        assertThat(watchedKeys).containsExactly("hers/1", "hers/2", "hers/3");
        assertDenied(kv.put(bytes("other"), bytes("x")));
    }

    @Test
    @Tag("release")
    void jwtSurvivesARestartButNotAPermissionChange() throws Exception {
        var keys = new TestCa(scope.directory(), "authority").sign("token", CertificateSpec.of("token"));
        var flag = "--auth-token=jwt,sign-method=ES256,pub-key=" + keys.certificate() + ",priv-key=" + keys.key();
        var member = startMemberWithAuth(flag);
        var kv = client(member, "alice", "alice's").getKVClient();
        get(kv.put(bytes("hers/1"), bytes("x")));
        member.kill();
        member.start(Program.underTest(), flag);
        get(kv.put(bytes("hers/1"), bytes("y")));
        var root = client(member, "root", "root's").getAuthClient();
        get(root.roleGrantPermission(bytes("writer"), bytes("more"), bytes("morf"), Permission.Type.READWRITE));
        // This is the error of etcd 3.3. No release of jetcd handles it.
        assertThatThrownBy(() -> get(kv.put(bytes("more"), bytes("z"))))
                .hasMessageContaining("auth: revision in header is old");
        var reauthenticated = client(member, "alice", "alice's").getKVClient();
        get(reauthenticated.put(bytes("more"), bytes("z")));
        assertDenied(reauthenticated.put(bytes("other"), bytes("x")));
    }

    private static void assertDenied(CompletableFuture<?> call) {
        assertThatThrownBy(() -> get(call)).hasMessageContaining("etcdserver: permission denied");
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, UTF_8);
    }

    private static <T> T get(CompletableFuture<T> future) {
        return future.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
    }
}
