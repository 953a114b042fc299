package dev.cetera.lab.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.client.Auth;
import dev.cetera.client.Client;
import dev.cetera.client.GetOption;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Maintenance;
import dev.cetera.client.Op;
import dev.cetera.client.PutOption;
import dev.cetera.client.Tls;
import dev.cetera.client.Txn;
import dev.cetera.client.Value;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.openqa.selenium.Keys;

/// Chromium uses every view and makes every change of `ceteractl console`, on three members with mutual TLS and
/// authentication.
@Tag("interop")
@Tag("release")
@Order(5)
class ConsoleInteropTest {
    private static final String MARKUP = "<img src=x onerror=alert(1)>";
    private static final String CONFIG = "/app/config";
    private static final String SECRET = "/registry/secrets/default/login";

    @RegisterExtension
    static final TestScope SHARED = new TestScope();

    private static Browser browser;

    @RegisterExtension
    final TestScope scope = new TestScope();

    @BeforeAll
    static void startBrowser() throws Exception {
        browser = SHARED.closing(new Browser(SHARED.directory()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"cetera", "etcd-3.7"})
    void everyViewAndEveryChangeWorks(String server) throws Exception {
        var ca = new TestCa(scope.directory(), "ca");
        var memberCertificate = ca.sign("member", CertificateSpec.of("root", "IP:127.0.0.1"));
        var tls = new ClusterTls(ca.file(), memberCertificate.certificate(), memberCertificate.key());
        var cluster =
                scope.closing(Cluster.withTls(tls, scope.directory(), 3, "--bcrypt-cost=4", "--election-timeout=3000"));
        var cetera = Program.underTest().withEnvironment(Map.of("ETCD_INITIAL_CLUSTER_RELEASE", "latest"));
        var program = server.equals("cetera") ? cetera.withFlags("--metrics=extensive") : Program.named(server);
        cluster.start(List.of(program, program, program));
        // The certificate's name makes this client root.
        var client = scope.closing(Client.builder()
                .endpoints(cluster.members().stream().map(Member::endpoint).toList())
                .tls(Tls.trusting(tls.caFile()).withCertificate(tls.certificate(), tls.key()))
                .timeout(Cluster.WAIT_TIMEOUT)
                .connect());
        enableAuth(client.auth());
        var rootUrl =
                startConsole(cluster, tls, "root", "--user=root:password", "--allow-writes", "--command-timeout=10s");
        var readerCertificate = ca.sign("reader", CertificateSpec.of("reader", "IP:127.0.0.1"));
        var readerTls = new ClusterTls(ca.file(), readerCertificate.certificate(), readerCertificate.key());
        var readerUrl = startConsole(cluster, readerTls, "reader", "--command-timeout=2s");

        openWithToken(rootUrl);
        browseKeys(client);
        showUnusualKeysAndValuesAsText(client);
        revealSecret(client);
        editKeys(client);
        deleteKeys(client);
        restoreDeletedKey(client);
        createWithTtlAndRevoke(client);
        search();
        exportAndImport(client);
        showSpaceLeasesAndAccess(client);
        if (server.equals("cetera")) {
            // These steps test only the page, so one server is enough.
            useShortcuts();
            showAllOfALargeValue();
            checkEditorWarnings(client);
            useNarrowWindow(client);
        }
        runMaintenance(cluster, client);
        watchWhileTheLeaderIsKilled(cluster, client);
        showWhatOnlyCeteraReports(server.equals("cetera"));
        showMissingPermissionsAndAnOutage(cluster, readerUrl);
        assertThat(browser.errors()).isEmpty();
    }

    private static void enableAuth(Auth auth) {
        for (var name : List.of("root", "reader")) {
            auth.addUser(name, "password");
            auth.addRole(name);
            auth.grantRole(name, name);
        }
        auth.grantPermission("reader", new Auth.Permission(Auth.Access.READ, KeyRange.prefix("/app/")));
        auth.enable();
    }

    /// Returns the URL that the command prints.
    private String startConsole(Cluster cluster, ClusterTls tls, String user, String... flags) throws Exception {
        var command = new ArrayList<>(List.of(
                "--endpoints="
                        + String.join(
                                ",",
                                cluster.members().stream().map(Member::endpoint).toList()),
                "--cacert=" + tls.caFile(),
                "--cert=" + tls.certificate(),
                "--key=" + tls.key()));
        command.addAll(List.of(flags));
        return ConsoleProcess.start(scope, cluster, user, command);
    }

    private static void openWithToken(String url) {
        browser.open(url.replaceFirst("#.*", ""));
        browser.awaitText("main", "This page needs the console's token");
        browser.open(url);
        browser.awaitText("main", "Healthy", "3 of 3", "Leader", "Follower", "of 2 GiB", "No alarms");
        assertThat(browser.url()).doesNotContain("token");
        browser.awaitText(".sidebar", "Changes allowed", "User root");
        browser.awaitCount(".chart canvas", 4);
        browser.await(
                "the request rate is charted",
                () -> browser.text("[aria-label=Requests] .legend").matches("m1 ?\\d.*"));
        browser.press("2");
        browser.awaitText("main", "The store is empty");
    }

    private static void useShortcuts() {
        var theme = browser.findAll("html").getFirst().getDomAttribute("data-theme");
        browser.press("t");
        browser.awaitCount("html[data-theme=" + theme + "]", 0);
        browser.press("?");
        browser.awaitText("dialog", "Keyboard shortcuts");
        browser.press(Keys.ESCAPE);
        browser.awaitCount("dialog", 0);
    }

    private static void browseKeys(Client client) {
        for (int batch = 0; batch < 3; batch++) {
            var puts = IntStream.range(100 * batch + 100, 100 * batch + 200).mapToObj(i -> Op.put("/many/" + i, "v"));
            client.kv().commit(Txn.of(puts.toArray(Op[]::new)));
        }
        long firstRevision =
                client.kv().put(CONFIG, "{\"replicas\":1}").header().revision();
        client.kv().put("/many/100", "between");
        client.kv().put(CONFIG, "{\"replicas\":2}");
        browser.clickAt("//button[@title='Refresh']");
        browser.awaitText(".tree", "app/ 1", "many/ 300");
        browser.click("many/");
        browser.await("later pages load when they are scrolled to", () -> {
            browser.scrollTo(".row.more");
            return browser.text(".tree").contains("399");
        });

        browser.press("/", "/app/c", Keys.ENTER);
        browser.awaitCount(".tree .row", 1);
        browser.findAll(".tree").getFirst().sendKeys(Keys.ARROW_DOWN);
        browser.press(Keys.ENTER);
        browser.awaitText(".code.json", "\"replicas\": 2");
        browser.click("YAML");
        browser.awaitText(".code.yaml", "replicas: 2");
        browser.click("Hex");
        browser.awaitText(".code.hex", "7b 22 72");
        browser.click("Text");
        browser.awaitText(".code.text", "{\"replicas\":2}");
        browser.click("History");
        browser.awaitText(".versions", "version 2", "version 1", "The key was created here");
        browser.awaitText(".diff", "- \"replicas\": 1 + \"replicas\": 2");
        browser.awaitText(".changes", "Changes from revision " + firstRevision + " to revision " + (firstRevision + 2));
        browser.click("Value");
        browser.type("[name=revision]", "" + firstRevision, Keys.ENTER);
        browser.awaitText("main", "as of revision " + firstRevision, "{\"replicas\":1}");
        browser.reload();
        browser.awaitText("main", "as of revision " + firstRevision, "{\"replicas\":1}");
        assertThat(browser.text("main")).doesNotContain("Edit", "Delete");
    }

    private static void showUnusualKeysAndValuesAsText(Client client) {
        var unusualKey = Key.of("/odd/" + MARKUP + "\033\n").plus(Key.of(new byte[] {(byte) 0xff}));
        client.kv().put(unusualKey, Value.of("<script>alert(1)</script>" + MARKUP));
        client.kv().put(Key.of("/odd/binary"), Value.of(new byte[] {'a', 0, (byte) 0xc3, '\r'}));
        client.kv().put("/odd/large", "0123456789".repeat(150_000) + "END");
        browser.navigateTo("keys?prefix=/odd/");
        browser.click(MARKUP + "\\x1b\\x0a\\xff");
        browser.awaitText(".detail", "<script>alert(1)</script>" + MARKUP);
        assertThat(browser.findAll("main img, main script")).isEmpty();

        browser.click("binary");
        browser.awaitText(".code.hex", "61 00 c3 0d");
        browser.click("Text");
        browser.awaitText(".code.text", "a\\x00\\xc3\\x0d");
        browser.click("Edit");
        browser.type("textarea", "00 ff");
        browser.confirm("Save");
        assertThat(valueOf(client, "/odd/binary").bytes()).containsExactly(0, 0xff);
    }

    private static void showAllOfALargeValue() {
        browser.navigateTo("keys?key=/odd/large");
        browser.awaitText(".detail", "1.4 MiB", "Only the start of this value is shown");
        browser.click("Show all");
        browser.awaitText(".code", "789END");
    }

    private static void revealSecret(Client client) {
        client.kv().put(SECRET, "hunter1");
        client.kv().put(SECRET, "hunter2");
        browser.navigateTo("keys?key=" + SECRET);
        browser.awaitText(".detail", "This value is a secret");
        browser.click("History");
        browser.awaitText(".history", "version 2", "This value is a secret");
        assertThat(browser.text("body")).doesNotContain("hunter");
        browser.click("Reveal");
        browser.awaitText(".diff", "- hunter1 + hunter2");
        browser.navigateTo("keys?key=" + CONFIG);
        browser.awaitText(".detail", "replicas");
        browser.navigateTo("keys?key=" + SECRET);
        browser.awaitText(".detail", "This value is a secret");
    }

    private static void editKeys(Client client) {
        browser.click("New key");
        browser.type("dialog [name=key]", CONFIG);
        browser.type("textarea", "first");
        browser.click("Create");
        browser.awaitText("dialog", "This key already exists");
        browser.type("dialog [name=key]", "/app/new");
        browser.confirm("Create");
        browser.awaitText(".detail", "/app/new", "first");

        browser.click("Edit");
        browser.type("textarea", "mine");
        client.kv().put("/app/new", "theirs");
        browser.click("Save");
        browser.awaitText("dialog", "Conflict", "Your value", "Current value", "theirs");
        assertThat(browser.findAll("textarea").getFirst().getDomProperty("value"))
                .isEqualTo("mine");
        assertThat(valueOf(client, "/app/new").string()).isEqualTo("theirs");
        browser.confirm("Overwrite");
        assertThat(valueOf(client, "/app/new").string()).isEqualTo("mine");
        browser.awaitText(".detail", "mine");
    }

    private static void deleteKeys(Client client) {
        browser.click("Delete");
        browser.awaitText("dialog", "Delete 1 key?");
        client.kv().put("/app/new", "newer");
        browser.click("Delete");
        browser.awaitText("dialog", "Conflict", "mine", "newer");
        browser.confirm("Delete anyway");
        browser.awaitText(".detail", "This key does not exist");
        assertThat(client.kv().get("/app/new").count()).isZero();

        browser.navigateTo("keys?prefix=/many/3");
        browser.click("Delete prefix");
        browser.awaitText("dialog", "Delete 100 keys?");
        client.kv().put("/many/3-late", "");
        browser.click("Delete");
        browser.awaitText("dialog", "Delete 101 keys?", "nothing was written");
        browser.confirm("Delete");
        browser.awaitText("main", "No key starts with this prefix");
        assertThat(client.kv().get(KeyRange.prefix("/many/")).count()).isEqualTo(200);
    }

    private static void restoreDeletedKey(Client client) {
        browser.navigateTo("keys?prefix=/app/new");
        browser.click("Look for a deleted key with this name");
        browser.awaitText(".detail", "It was deleted at revision");
        browser.click("Restore");
        browser.awaitText(".code", "newer");
        browser.awaitCount(".tree .row", 1);

        client.kv().put("/app/new", "followed");
        browser.awaitText(".code", "followed");
        client.kv().delete("/app/new");
        browser.awaitText("main", "It was deleted at revision", "No key starts with this prefix");
    }

    private static void checkEditorWarnings(Client client) {
        browser.navigateTo("keys?key=" + CONFIG);
        browser.click("Edit");
        browser.awaitCount("textarea", 1);
        assertThat(browser.findAll("textarea").getFirst().getDomProperty("value"))
                .isEqualTo("{\n  \"replicas\": 2\n}");
        browser.type("textarea", "{\"a\": }");
        browser.press(Keys.ESCAPE, Keys.ESCAPE, Keys.ESCAPE);
        browser.awaitText("dialog", "Discard your changes?");
        browser.click("Keep editing");
        browser.click("Save");
        browser.awaitText("dialog", "not valid JSON", "line 1", "Save anyway");
        assertThat(valueOf(client, CONFIG).string()).isEqualTo("{\"replicas\":2}");
        browser.type("textarea", "{\"a\": 1}");
        browser.confirm("Save");
        assertThat(valueOf(client, CONFIG).string()).isEqualTo("{\"a\":1}");

        browser.click("New key");
        browser.type("textarea", "x");
        browser.press(Keys.ESCAPE);
        browser.confirm("Discard");
    }

    private static void createWithTtlAndRevoke(Client client) {

        browser.click("New key");
        browser.type("dialog [name=key]", "/ttl");
        browser.type("textarea", "a: [");
        browser.type("[name=ttl]", "3600");
        browser.click("Create");
        browser.awaitText("dialog", "not valid YAML");
        browser.confirm("Create anyway");
        browser.awaitText(".detail", "/ttl", "a: [");
        browser.clickAt("//dl//a");
        browser.awaitText("main", "of 1 h", "/ttl");
        browser.click("Revoke");
        browser.awaitText("dialog", "This deletes 1 key", "/ttl");
        browser.confirm("Revoke");
        assertThat(client.kv().get("/ttl").count()).isZero();
    }

    private static void search() {
        browser.click("Keys");
        browser.awaitCount("[name=find]", 1);
        browser.press("f", "a", Keys.ENTER);
        browser.awaitText(".search-status", "Stopped: 200 results");
        browser.click("Continue");
        browser.awaitText(".search-status", "205 results in 205 keys");
        browser.type("[name=find]", "<script>", Keys.ENTER);
        browser.awaitText(".search-status", "0 results in 205 keys");
        browser.clickAt("//*[@name='values']");
        browser.awaitText(".tree", "/odd/<img", "<script>alert", "1 result in 205 keys", "1 secret");
        assertThat(browser.findAll("main img, main script")).isEmpty();
    }

    private void exportAndImport(Client client) throws Exception {
        browser.navigateTo("keys?prefix=/odd/");
        browser.click("Export");
        browser.click("Export");
        browser.awaitText("dialog", "Exported 3 keys");
        browser.confirm("Close");
        var file = browser.download("odd.json", scope.directory().resolve("odd.json"));

        client.kv().put("/copy/binary", "old");
        browser.click("Import");
        browser.chooseFile(
                Files.writeString(scope.directory().resolve("bad.json"), "{\"entries\": [{\"key\": \"a\"}]}"));
        browser.awaitText("dialog", "entry 1 has no value");
        browser.chooseFile(file);
        browser.awaitText("dialog", "0 new, 0 different, 3 unchanged");
        browser.type("dialog [name=prefix]", "/copy/");
        browser.awaitText("dialog", "2 new, 1 different", "/copy/binary");
        browser.clickAt("//*[@name='overwrite']");
        browser.click("Import 3 keys");
        browser.awaitText("dialog", "Imported 3 keys");
        browser.confirm("Close");
        assertThat(valueOf(client, "/copy/binary").bytes()).containsExactly(0, 0xff);
        assertThat(client.kv().delete(KeyRange.prefix("/copy/")).deleted()).isEqualTo(3);
    }

    private static void useNarrowWindow(Client client) {
        browser.resize(390, 844);
        browser.navigateTo("leases");
        browser.awaitFits("main, .table, td.backend, td.fill", 300);
        browser.awaitFits("td .button", 40);
        browser.navigateTo("keys?tab=history&key=" + CONFIG);
        browser.awaitFits("main, .versions, .diff", 300);
        browser.clickAt("//li[contains(., 'version 1')]/button[.='Restore'][not(@disabled)]");
        browser.awaitText(".versions", "version 4");
        assertThat(valueOf(client, CONFIG).string()).isEqualTo("{\"replicas\":1}");
        browser.resize(1400, 1200);
    }

    private static void showSpaceLeasesAndAccess(Client client) {
        browser.click("Space");
        browser.awaitText(".ranking", "odd/ 1.4 MiB");
        browser.clickAt("//main//a[.='Keys']");
        browser.awaitText(".treemap", "many/ 200 keys");
        browser.clickAt("//*[@class='ranking']//a[.='odd/']");
        browser.awaitText("main", "1.4 MiB in 3 keys");

        browser.click("Leases");
        browser.awaitText("main", "No leases");
        long lease = client.lease().grant(Duration.ofHours(2)).id();
        client.kv().put(Key.of("/app/lock"), Value.EMPTY, PutOption.DEFAULTS.withLease(lease));
        browser.reload();
        browser.awaitText("main", Long.toHexString(lease), "of 2 h");
        browser.click("/app/lock");
        browser.awaitText(".detail", Long.toHexString(lease), "(empty value)");

        browser.click("Access");
        browser.awaitText("main", "Authentication is enabled", "reader Read Prefix /app/", "root Everything");
    }

    private static void runMaintenance(Cluster cluster, Client client) throws Exception {
        var target = cluster.membersExcept(cluster.leader()).getFirst();
        var row = "//tr[.//div[.='" + target.name() + "']]";
        browser.click("Cluster");
        browser.clickAt(row + "//button[.='Make leader']");
        browser.confirm("Move leader");
        assertThat(cluster.leader()).isSameAs(target);
        browser.awaitText(".figures", "Leader " + target.name());

        browser.click("Compact history");
        browser.awaitText("dialog", "The history reaches from revision 1 to");
        assertThat(browser.findAll("dialog [name=revision]").getFirst().getDomProperty("value"))
                .isEmpty();
        assertThat(browser.findAll("dialog button:disabled")).hasSize(1);
        browser.type("dialog [name=revision]", "10");
        browser.awaitText("dialog", "This discards 9 revisions");
        browser.confirm("Compact");
        assertThatThrownBy(() -> client.kv().get(KeyRange.of(CONFIG), GetOption.DEFAULTS.withRevision(5)))
                .hasMessageContaining("compacted");

        browser.clickAt(row + "//button[.='Defragment']");
        browser.confirm("Defragment");
        assertThat(target.get("/metrics").body()).contains("etcd_disk_backend_defrag_duration_seconds_count 1");

        long id = cluster.status(target).getHeader().getMemberId();
        client.maintenance().raise(new Maintenance.Alarm(id, Maintenance.AlarmKind.NO_SPACE));
        browser.awaitText("[role=alert]", "Alarm NOSPACE on " + target.name());
        browser.click("Run checks");
        browser.awaitText(".findings", "NOSPACE");
        browser.click("Disarm");
        browser.confirm("Disarm");
        browser.awaitText("main", "No alarms");
        assertThat(client.maintenance().alarms().alarms()).isEmpty();

        browser.navigateTo("keys?revision=5");
        browser.awaitText("main", "This revision has been compacted");
    }

    private static void watchWhileTheLeaderIsKilled(Cluster cluster, Client client) throws Exception {
        browser.click("Watch");
        browser.awaitText("main", "Live", "Waiting for changes");
        client.kv().put(SECRET, "hunter3");
        client.kv().put("/app/before", MARKUP);
        browser.awaitText("table", "Update " + SECRET + " Secret", "Create /app/before " + MARKUP);
        browser.awaitText(".ranking", "/app/ 1");
        assertThat(browser.text("body")).doesNotContain("hunter");
        browser.press("p");
        browser.awaitText("main", "Paused");

        cluster.leader().kill();
        cluster.leader();
        cluster.eventually(
                "a delete succeeds", () -> client.kv().delete("/app/before").deleted() >= 0);
        browser.awaitText("main", "Paused; 1 new change");
        assertThat(browser.text("table")).doesNotContain("Delete");
        browser.click("Resume");
        browser.awaitText("table", "Delete /app/before");

        browser.navigateTo("keys?key=" + CONFIG);
        browser.click("Edit");
        browser.type("textarea", "two members");
        browser.click("Save");
        browser.confirm("Save anyway");
        assertThat(valueOf(client, CONFIG).string()).isEqualTo("two members");
        browser.click("Cluster");
        browser.awaitText("main", "Degraded", "2 of 3", "Unreachable");
    }

    /// Expects that one member is down.
    private static void showWhatOnlyCeteraReports(boolean isCetera) {
        if (isCetera) {
            browser.awaitText("main", "Tolerates 0 failures");
        }
        browser.click("Top");
        if (isCetera) {
            browser.awaitText("main", "Load by prefix", "user root", "Largest prefixes", "/many/", "(unreachable)");
        } else {
            browser.awaitText("main", "No member reports its usage");
        }
        browser.click("Cluster");
    }

    private static void showMissingPermissionsAndAnOutage(Cluster cluster, String readerUrl) throws Exception {
        browser.open(readerUrl);
        browser.awaitText(".sidebar", "Read-only");
        browser.click("Keys");
        browser.awaitText("main", "Only what this user may read is shown: Prefix /app/", "config", "lock");
        assertThat(browser.text(".tree")).doesNotContain("many");
        browser.click("Watch");
        browser.awaitText("main", "Live");
        browser.click("Space");
        browser.awaitText("main", "in 2 keys");
        browser.click("Access");
        browser.awaitText("main", "Access", "No permission");
        browser.navigateTo("keys?prefix=/app/&key=" + CONFIG);
        browser.awaitText("main", "lock", "two members");
        assertThat(browser.text("main")).doesNotContain("Edit", "Delete", "New key", "Import");

        // Without a quorum, the copy is limited to the ranges that the user could last read.
        cluster.running().getFirst().kill();
        browser.navigateTo("keys?key=" + CONFIG);
        browser.click("Show this copy");
        browser.awaitText("main", "Possibly stale", "Only what this user may read is shown", "lock", "two members");
        assertThat(browser.text(".tree")).doesNotContain("many");
        browser.navigateTo(browser.url().replaceFirst(".*#/", "").replace(CONFIG, "/many/100"));
        browser.awaitText(".detail", "No permission");

        for (var member : cluster.running()) {
            member.kill();
        }
        browser.click("Cluster");
        browser.awaitText(
                "main", "The cluster is unavailable", cluster.member(0).endpoint() + ": connection refused");
        browser.open("about:blank");
    }

    private static Value valueOf(Client client, String key) {
        return client.kv().get(key).first().orElseThrow().value();
    }
}
