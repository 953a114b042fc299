package dev.cetera.lab.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Auth;
import dev.cetera.client.Client;
import dev.cetera.client.KeyRange;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The console's reads of a member's copy, without a browser. The shared console reaches two members at different
/// revisions. They are separate clusters, of which one has a prefix of the other's history.
class MemberCopiesTest {
    @RegisterExtension
    static final TestScope SCOPE = new TestScope();

    private static ConsoleApi console;

    @BeforeAll
    static void start() throws Exception {
        var behind = SCOPE.closing(LocalMember.start(SCOPE.directory().resolve("behind")));
        var ahead = SCOPE.closing(LocalMember.start(SCOPE.directory().resolve("ahead")));
        try (var client = Client.connect(behind.endpoint())) {
            client.kv().put("/a", "revision 2");
        }
        try (var client = Client.connect(ahead.endpoint())) {
            client.kv().put("/a", "revision 2");
            client.kv().put("/gone", "revision 3");
            client.kv().delete("/gone");
            client.kv().put("/a", "revision 5");
            client.kv().put("/a", "revision 6");
            client.kv().put("/later", "revision 7");
        }
        var both = SCOPE.closing(Client.connect(behind.endpoint(), ahead.endpoint()));
        Await.await(
                "both members are connected",
                Cluster.WAIT_TIMEOUT,
                () -> both.connectedEndpoints().size() == 2);
        console = SCOPE.closing(new ConsoleApi(both, false));
    }

    @Test
    void everyReadEndsAtTheCopysRevisionWhicheverMemberItReachesFirst() throws Exception {
        for (int round = 0; round < 4; round++) {
            assertThat(console.read("value", "key", "/a", "stale", 5).toString())
                    .contains("revision 5");
            assertThat(console.read("tree", "prefix", "/", "stale", 5).toString())
                    .contains("/a")
                    .doesNotContain("/later");
            assertThat(console.read("history", "key", "/a", "stale", 5).toString())
                    .contains("\"revision\":5,\"version\":2,\"readableAt\":5", "\"revision\":2");
            assertThat(console.read("diff", "key", "/a", "from", 2, "stale", 5).toString())
                    .contains("\"from\":2,\"to\":5");
            assertThat(console.read("deletion", "key", "/gone", "stale", 5).toString())
                    .isEqualTo("{\"revision\":4}");
            assertThat(console.read("search", "text", "/", "stale", 5).toString())
                    .contains("/a")
                    .doesNotContain("/later");
            assertThat(console.export("prefix", "/", "stale", 5))
                    .contains("\"revision\": 5", "revision 5")
                    .doesNotContain("/later");
        }
    }

    @Test
    void revisionsOutsideTheCopyAreRefused() throws Exception {
        assertThat(console.get("value", "key", "/a", "stale", 5, "revision", 6).body())
                .contains("BAD_REQUEST", "the copy ends at revision 5");
        assertThat(console.get("value", "key", "/a", "stale", 0).statusCode()).isEqualTo(400);
        assertThat(console.get("value", "key", "/a", "stale", 8).body())
                .contains("UNAVAILABLE", "no reachable member has revision 8");
    }

    @Test
    void withoutAQuorumOnlyRequestsThatNameTheCopyReadIt() throws Exception {
        var flags = new String[] {"--name=survivor", "--bcrypt-cost=4", "--initial-cluster-release=latest"};
        try (var member = LocalMember.start(SCOPE.directory().resolve("survivor"), flags);
                var anonymous = Client.connect(member.endpoint())) {
            anonymous.kv().put("/app/key", "readable");
            anonymous.kv().put("/other", "not readable");
            var auth = anonymous.auth();
            for (var name : List.of("root", "app")) {
                auth.addUser(name, "password");
                auth.addRole(name);
                auth.grantRole(name, name);
            }
            auth.grantPermission("app", new Auth.Permission(Auth.Access.READ, KeyRange.prefix("/app/")));
            auth.enable();
            try (var root = anonymous.as("root", "password");
                    var app = anonymous.as("app", "password");
                    var silentPeer = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                    var restricted = new ConsoleApi(app, false, Duration.ofSeconds(2))) {
                // The second voter never starts.
                root.cluster().add(List.of("http://127.0.0.1:" + silentPeer.getLocalPort()));

                assertThat(restricted.get("value", "key", "/app/key").body()).contains("UNAVAILABLE");
                // The console has never read this user's permissions.
                assertThat(restricted.read("copy").toString())
                        .isEqualTo("{\"copy\":{\"member\":\"survivor\",\"revision\":3}}");
                assertThat(restricted
                                .read("tree", "prefix", "/app/", "stale", 3)
                                .toString())
                        .contains("/app/key");
                assertThat(restricted
                                .read("value", "key", "/app/key", "stale", 3)
                                .toString())
                        .contains("readable");
                assertThat(restricted.get("value", "key", "/other", "stale", 3).body())
                        .contains("NO_PERMISSION");
            }
        }
    }

    @Test
    void noCopyIsOfferedWhileLinearizableReadsSucceed() throws Exception {
        assertThat(console.read("copy").toString()).isEqualTo("{\"copy\":null}");
    }
}
