package dev.cetera.lab.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Reads of a copy through a client of two members at different revisions. They are separate clusters, of which one
/// has a prefix of the other's history. [ConsoleOutageInteropTest] covers a real loss of the quorum.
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
    void noCopyIsOfferedWhileLinearizableReadsSucceed() throws Exception {
        assertThat(console.read("copy").toString()).isEqualTo("{\"copy\":null}");
    }
}
