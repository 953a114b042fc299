package dev.cetera.lab.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Auth;
import dev.cetera.client.Client;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Maintenance;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.TestScope;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// The console's API against the Go releases that [ConsoleInteropTest] does not cover.
@Tag("interop")
class OlderReleasesInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    @ParameterizedTest
    @Variants(
            eachChange = "3.3",
            daily = {"3.4", "3.5", "3.6"})
    void consoleApiReadsAndWritesOnOlderEtcdReleases(String release) throws Exception {
        var cluster = scope.closing(Cluster.of(scope.directory(), 1)).start(List.of(Program.etcd(release)));
        var client = scope.closing(Client.connect(cluster.member(0).endpoint()));
        var console = scope.closing(new ConsoleApi(client, true));
        long lease = client.lease().grant(Duration.ofHours(1)).id();
        long id = cluster.status(cluster.member(0)).getHeader().getMemberId();
        client.auth().addRole("viewer");

        try (var updates = console.stream("watch")) {
            assertThat(console.change("put", "key", "/a/b", "value", "old", "modRevision", 0))
                    .isEqualTo(200);
            assertThat(console.change("put", "key", "/a/b", "value", "new", "modRevision", 2))
                    .isEqualTo(200);
            assertThat(updates.anyMatch(line -> line.contains("\"total\":2"))).isTrue();
        }
        assertThat(console.get("cluster").body())
                .contains("\"LEADER\"", "\"version\":\"" + release, "\"quota\":2147483648", "\"alarms\":[]");
        assertThat(console.get("tree", "prefix", "/").body()).contains("{\"key\":\"/a/\",\"keys\":1}");
        assertThat(console.get("diff", "key", "/a/b", "from", 2).body()).contains("old", "new");
        assertThat(console.get("space").body()).contains("\"bytes\":7");
        assertThat(console.get("leases").body()).contains(Long.toHexString(lease));
        assertThat(console.get("access").body()).contains("viewer");

        assertThat(console.change("compact", "revision", 3)).isEqualTo(200);
        assertThat(console.get("history", "key", "/a/b").body()).contains("COMPACTED");
        assertThat(console.change("delete-prefix", "prefix", "/a/", "revision", 2))
                .isEqualTo(409);
        assertThat(console.change("delete-prefix", "prefix", "/a/", "revision", 3))
                .isEqualTo(200);
        assertThat(console.read("deletion", "key", "/a/b").get("revision").getAsInt())
                .isEqualTo(4);
        assertThat(console.change("restore", "key", "/a/b", "revision", 3, "modRevision", 0))
                .isEqualTo(200);
        assertThat(console.upload(
                        "import", console.export("prefix", "/a/"), "prefix", "/c/", "revision", 5, "existing", "KEEP"))
                .contains("\"written\":1");
        assertThat(console.get("search", "text", "new", "values", true).body()).contains("/a/b", "/c/b");
        assertThat(console.change("defragment", "member", Long.toHexString(id))).isEqualTo(200);
        client.maintenance().raise(new Maintenance.Alarm(id, Maintenance.AlarmKind.NO_SPACE));
        assertThat(console.change("disarm", "member", Long.toHexString(id), "kind", "NO_SPACE"))
                .isEqualTo(200);
        assertThat(client.maintenance().alarms().alarms()).isEmpty();

        var auth = client.auth();
        auth.addRole("root");
        for (var name : List.of("root", "viewer")) {
            auth.addUser(name, "password");
            auth.grantRole(name, name);
        }
        auth.grantPermission("viewer", new Auth.Permission(Auth.Access.READ, KeyRange.of("/c/b")));
        auth.enable();
        assertThat(console.get("value", "key", "/a/b").body()).contains("NO_USER");
        var viewer = scope.closing(new ConsoleApi(scope.closing(client.as("viewer", "password")), false));
        assertThat(viewer.get("tree", "prefix", "/").body()).contains("[{\"key\":\"/c/\",\"keys\":1}]");
    }
}
