package dev.cetera.lab.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Auth;
import dev.cetera.client.Client;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.PutOption;
import dev.cetera.client.Value;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The console without a user, with a user who is not root, and without a cluster.
class ConsoleAccessTest {
    @RegisterExtension
    static final TestScope SCOPE = new TestScope();

    private static Client anonymous;
    private static Client root;
    private static ConsoleApi restricted;

    @BeforeAll
    static void start() throws Exception {
        var member = SCOPE.closing(
                LocalMember.start(SCOPE.directory(), "--bcrypt-cost=4", "--initial-cluster-release=latest"));
        anonymous = SCOPE.closing(Client.connect(member.endpoint()));
        for (var key : "/a/1 /a/2 /b/one /b/one-no /b/no /c/1 /c/2 /c/3-no /drop/no /z/1 no".split(" ", -1)) {
            anonymous.kv().put(key, "v");
        }
        var auth = anonymous.auth();
        for (var name : List.of("root", "app", "other")) {
            auth.addUser(name, "password");
            auth.addRole(name);
            auth.grantRole(name.equals("other") ? "app" : name, name);
        }
        auth.grantPermission("app", new Auth.Permission(Auth.Access.READ, KeyRange.prefix("/a/")));
        auth.grantPermission("app", new Auth.Permission(Auth.Access.READ, KeyRange.of("/b/one")));
        auth.grantPermission("app", new Auth.Permission(Auth.Access.WRITE, KeyRange.prefix("/drop/")));
        auth.grantPermission("other", new Auth.Permission(Auth.Access.READ, KeyRange.of("/a/1")));
        auth.grantPermission(
                "other", new Auth.Permission(Auth.Access.READ, KeyRange.between(Key.of("/c/1"), Key.of("/c/3"))));
        auth.grantPermission("other", new Auth.Permission(Auth.Access.READ_WRITE, KeyRange.prefix("/z/")));
        auth.enable();
        root = SCOPE.closing(anonymous.as("root", "password"));
        restricted = SCOPE.closing(new ConsoleApi(SCOPE.closing(anonymous.as("app", "password")), true));
    }

    @Test
    void unauthenticatedConsoleSuggestsTheUserFlag() throws Exception {
        try (var console = new ConsoleApi(anonymous, false)) {
            for (var name : List.of("scope", "tree", "access", "space")) {
                assertThat(console.get(name).body()).as(name).contains("NO_USER", "--user NAME");
            }
            assertThat(console.checkCluster()).get().asString().contains("--user NAME");
        }
    }

    @Test
    void aUserSeesExactlyTheKeysThatItMayRead() throws Exception {
        assertThat(restricted.get("scope").body())
                .contains("\"PREFIX\",\"key\":\"/a/\"", "\"KEY\",\"key\":\"/b/one\"", "\"RANGE\"", "\"rangeCount\":4");
        assertThat(restricted.read("tree").get("entries").toString()).isEqualTo("[{\"key\":\"/\",\"keys\":6}]");
        assertThat(restricted
                        .read("tree", "prefix", "/")
                        .get("entries")
                        .toString()
                        .replace("\"", ""))
                .isEqualTo("[{key:/a/,keys:2},{key:/b/,keys:1},{key:/c/,keys:2},{key:/z/,keys:1}]");
        assertThat(restricted.read("search", "text", "v", "values", true).getAsJsonArray("matches"))
                .hasSize(6);
        assertThat(restricted.read("space").getAsJsonObject("usage").get("keys").getAsInt())
                .isEqualTo(6);
        assertThat(restricted.export()).contains("/b/one", "/z/1", "unreadable").doesNotContain("no\"");
        assertThat(restricted.export("prefix", "/a/")).doesNotContain("unreadable");
        assertThat(restricted.get("tree", "prefix", "/drop/").body()).contains("NO_PERMISSION");
        assertThat(restricted.checkCluster()).isEmpty();
        try (var console = new ConsoleApi(root, false)) {
            assertThat(console.read("scope").get("restricted").getAsBoolean()).isFalse();
        }
    }

    @Test
    void theWatchCoversEveryReadableRange() throws Exception {
        try (var updates = restricted.stream("watch")) {
            List.of("/b/no", "/a/1", "/b/one", "/z/1").forEach(key -> root.kv().put(key, "v"));
            assertThat(updates.filter(line -> line.contains("\"total\":3")).findFirst())
                    .get()
                    .asString()
                    .contains("\"/a/\"", "\"/b/\"", "\"/z/\"");
        }
    }

    @Test
    void anImportWithAKeyThatTheUserMayNotWriteWritesNothing() throws Exception {
        var file = IntStream.range(0, 200)
                .mapToObj(i -> "{\"key\":\"/z/new" + i + "\",\"value\":\"\"},")
                .collect(Collectors.joining("", "{\"entries\":[", "{\"key\":\"/a/new\",\"value\":\"\"}]}"));
        assertThat(restricted.upload("import", file, "revision", 0, "existing", "KEEP"))
                .contains("NO_PERMISSION", "entry 201 (/a/new)");
        assertThat(root.kv().get(KeyRange.prefix("/z/new")).count()).isZero();
    }

    @Test
    void aLeaseWithUnreadableKeysIsFoundByItsIdButNotRevoked() throws Exception {
        long lease = root.lease().grant(Duration.ofHours(1)).id();
        root.kv().put(Key.of("/drop/leased"), Value.EMPTY, PutOption.DEFAULTS.withLease(lease));
        var entry = restricted
                .read("leases", "id", Long.toHexString(lease))
                .getAsJsonArray("leases")
                .get(0)
                .getAsJsonObject();
        assertThat(entry.get("keyCount").isJsonNull()).isTrue();
        assertThat(restricted.change(
                        "revoke",
                        "lease",
                        Long.toHexString(lease),
                        "digest",
                        entry.get("digest").getAsString()))
                .isEqualTo(403);
    }

    @Test
    void anOutageNamesTheEndpointAndTheCause() throws Exception {
        // A socket that is bound but does not listen keeps its port closed.
        try (var reserved = new Socket()) {
            reserved.bind(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0));
            var endpoint = "http://127.0.0.1:" + reserved.getLocalPort();
            try (var client = Client.connect(endpoint);
                    var console = new ConsoleApi(client, false, Duration.ofMillis(200))) {
                Await.await(
                        "the cause is known",
                        Cluster.WAIT_TIMEOUT,
                        () -> console.get("cluster").body().contains(endpoint + ": connection refused"));
                assertThat(console.get("tree").body()).contains("UNAVAILABLE", endpoint + ": connection refused");
            }
        }
    }
}
