package dev.cetera.lab.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.proxy.Conditions;
import dev.cetera.lab.proxy.Network;
import dev.cetera.testkit.TestScope;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.openqa.selenium.Keys;

/// Chromium shows `ceteractl console` while three members lose one member, lose their quorum, and regain it.
@Tag("interop")
@Tag("release")
class ConsoleOutageInteropTest {
    private static final String KEY = "/app/config";
    private static final String MEMBERS = "[aria-label=Members]";

    @RegisterExtension
    static final TestScope SHARED = new TestScope();

    private static Browser browser;

    @RegisterExtension
    final TestScope scope = new TestScope();

    @BeforeAll
    static void startBrowser() throws Exception {
        browser = SHARED.closing(new Browser(SHARED.directory()));
        browser.resize(1360, 1000);
    }

    @ParameterizedTest
    @ValueSource(strings = {"cetera", "etcd-3.7"})
    void thePageFollowsAnOutageAndReadsACopyOnlyOnRequest(String server) throws Exception {
        var cluster = scope.closing(Cluster.of(scope.directory(), 3));
        var cetera = Program.underTest().withEnvironment(Map.of("ETCD_INITIAL_CLUSTER_RELEASE", "latest"));
        var program = server.equals("cetera") ? cetera.withFlags("--metrics=extensive") : Program.named(server);
        var preferred = server.equals("cetera") ? program.withFlags("--leader-priority=10") : program;
        cluster.start(List.of(preferred, program, program));
        var client = scope.closing(Client.builder()
                .endpoints(cluster.member(0).endpoint())
                .timeout(Cluster.WAIT_TIMEOUT)
                .connect());
        client.kv().put(KEY, "first");
        client.kv().put("/app/deleted", "");
        client.kv().delete("/app/deleted");
        long revision = client.kv().put(KEY, "second").header().revision();
        var endpoints = cluster.members().stream().map(Member::endpoint).toList();
        browser.open(ConsoleProcess.start(
                scope,
                cluster,
                "console",
                List.of("--endpoints=" + String.join(",", endpoints), "--allow-writes", "--command-timeout=3s")));

        showHealth(server);
        cluster.member(2).kill();
        showAnUnreachableMember(server);
        cluster.member(1).kill();
        offerTheCopy(server);
        browseTheCopy(server, revision);

        cluster.member(1).start(program);
        cluster.eventually(
                "a put succeeds", () -> client.kv().put(KEY, "third").header().revision() > revision);
        returnToCurrentData(server);
        assertThat(browser.errors()).isEmpty();
        browser.open("about:blank");
    }

    /// The console's timeout is longer than any wait of this test, so no step may depend on its expiry.
    @ParameterizedTest
    @ValueSource(strings = {"cetera", "etcd-3.7"})
    void aDeadLeaderAndALostQuorumAreShownAtOnceButASlowMemberIsReachable(String server) throws Exception {
        var network = scope.closing(new Network());
        var cluster = scope.closing(Cluster.withProxies(network, scope.directory(), 3, List.of()));
        var program = server.equals("cetera") ? Program.underTest() : Program.named(server);
        cluster.start(List.of(program, program, program));
        var leader = cluster.leader();
        var slow = cluster.membersExcept(leader).getFirst();
        var fast = cluster.membersExcept(leader).getLast();
        // The leader advertises another URL, and the slow member is found by the one that it advertises.
        var endpoints = "--endpoints=" + leader.endpoint() + "," + fast.endpoint();
        browser.open(ConsoleProcess.start(scope, cluster, "console", List.of(endpoints, "--command-timeout=5m")));
        browser.awaitText(".figures", "3 of 3", "Leader " + leader.name());

        network.setBetween(
                Cluster.CLIENTS,
                slow.name(),
                Conditions.HEALTHY.withDelay(Duration.ofMillis(300).toNanos(), 0));
        leader.kill();
        browser.awaitText(".figures", "2 of 3");
        assertThat(browser.text(".figures")).doesNotContain(leader.name());
        assertThat(browser.text(MEMBERS + " tr:has(.problem)"))
                .contains(leader.name(), "Unreachable")
                .doesNotContain("Leader");

        browser.click("Watch");
        browser.awaitText(".page-header", "Live");
        slow.kill();
        browser.awaitText("main", "No quorum", "The watch continues when it recovers");
        assertThat(browser.text("main")).doesNotContain("Live");
        slow.start(program);
        browser.awaitText(".page-header", "Live");
        var client = scope.closing(Client.connect(fast.endpoint()));
        cluster.eventually(
                "a put succeeds", () -> client.kv().put(KEY, "again").header().revision() > 0);
        browser.awaitText("table", KEY, "again");
        assertThat(browser.errors()).isEmpty();
        browser.open("about:blank");
    }

    private static void showHealth(String server) throws Exception {
        browser.awaitCount(MEMBERS + " .health .badge.good", 3);
        // The charts' colours appear only in their legends.
        browser.awaitCount(".legend .swatch", 12);
        assertThat(browser.findAll(MEMBERS + " :is(.dot, .swatch)")).isEmpty();
        browser.awaitUnclipped(MEMBERS + " .button");
        awaitTwoRates();

        browser.click("Keys");
        browser.awaitText(".tree", "config");
        Thread.sleep(Duration.ofSeconds(7));
        assertThat(browser.findAll(".copy-offer")).isEmpty();
        browser.click("Cluster");
        // The first sample after a pause has no rate.
        browser.awaitText("[aria-label=Requests] .legend", "–");
        awaitTwoRates();
        browser.screenshot(server + "-healthy");
    }

    private static void awaitTwoRates() throws InterruptedException {
        browser.await(
                "the request rate is charted",
                () -> browser.text("[aria-label=Requests] .legend").matches("m1 ?\\d.*"));
        Thread.sleep(Duration.ofMillis(2500));
    }

    private static void showAnUnreachableMember(String server) throws Exception {
        browser.awaitText(".figures", "2 of 3");
        browser.awaitText(MEMBERS + " .health .badge.bad", "Unreachable");
        browser.awaitCount(MEMBERS + " .health .badge.good", 2);
        if (server.equals("cetera")) {
            browser.awaitText(MEMBERS, "Tolerates 0 failures", "Priority 10");
        }
        browser.awaitText(MEMBERS, "Make leader", "Defragment");
        browser.screenshot(server + "-one-dead");
        browser.awaitUnclipped(MEMBERS + " .button");
        browser.awaitFits(MEMBERS + " .table", 1000);
    }

    private static void offerTheCopy(String server) throws Exception {
        browser.awaitText("main", "1 of 3", "the cluster may have no quorum");
        browser.screenshot(server + "-no-quorum");
        browser.navigateTo("keys?key=" + KEY);
        browser.awaitText(".copy-offer", "no quorum", "Member m1 still serves its own copy");
        browser.awaitText(".tree", "The cluster is unavailable");
        browser.awaitText(".detail", "The cluster is unavailable");
        assertThat(browser.text("main")).doesNotContain("second");
        browser.screenshot(server + "-offer");
    }

    private void browseTheCopy(String server, long revision) throws Exception {
        browser.click("Show this copy");
        browser.awaitText(".stale", "Possibly stale", "member m1 as of revision " + revision);
        browser.awaitText(".code", "second");
        browser.awaitText(".tree", "config");
        browser.click("History");
        browser.awaitText(".diff", "- first + second");
        assertThat(browser.text("main"))
                .doesNotContain("Edit", "Delete", "Restore", "New key", "Import", "quorum again");
        browser.screenshot(server + "-copy");

        browser.click("Export");
        browser.awaitText("dialog", "may lack recent writes");
        browser.click("Export");
        browser.confirm("Close");
        var file = browser.download("keys-stale.json", scope.directory().resolve("export.json"));
        assertThat(Files.readString(file)).contains("second");

        browser.type("[name=prefix]", "/app/deleted", Keys.ENTER);
        browser.click("Look for a deleted key with this name");
        browser.awaitText(".detail", "It was deleted at revision " + (revision - 1));
        assertThat(browser.text("main")).doesNotContain("Restore");
        browser.type("[name=prefix]", "/app/", Keys.ENTER);
        browser.type("[name=find]", "conf", Keys.ENTER);
        browser.click(KEY);
        browser.click("Value");
        browser.reload();
        browser.awaitText("main", "Possibly stale", "second");
    }

    private static void returnToCurrentData(String server) throws Exception {
        browser.awaitText(".stale", "Possibly stale", "The cluster has a quorum again");
        browser.clickAt("//button[@title='Refresh']");
        browser.awaitText(".code", "second");
        browser.screenshot(server + "-quorum-again");
        browser.click("Show current data");
        browser.awaitText(".detail", "third", "Edit");
        browser.awaitCount(".stale, .copy-offer", 0);
    }
}
