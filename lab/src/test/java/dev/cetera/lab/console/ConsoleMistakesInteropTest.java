package dev.cetera.lab.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.client.KeyValue;
import dev.cetera.lab.console.Browser.Device;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.openqa.selenium.Keys;

/// Chromium makes a user's mistakes in the console: double clicks, Back in a form, searches without a result, and bad
/// input.
@Tag("interop")
@Tag("release")
class ConsoleMistakesInteropTest {
    private static final String QUESTION = "Discard your changes?";
    private static final String CONFIRMATION = "dialog .actions button:not([type]):enabled";

    @RegisterExtension
    static final TestScope SCOPE = new TestScope();

    private static Browser browser;
    private static Client client;
    private static ConsoleApi console;

    @BeforeAll
    static void start() throws Exception {
        var member = SCOPE.closing(LocalMember.start(SCOPE.directory(), "--max-request-bytes=100000"));
        client = SCOPE.closing(Client.connect(member.endpoint()));
        client.kv().put("/form", "stored");
        client.kv().put("/form", "stored");
        console = SCOPE.closing(new ConsoleApi(client, true));
        browser = SCOPE.closing(new Browser(SCOPE.directory()));
    }

    @BeforeEach
    void open() {
        browser.open("about:blank");
        browser.open(console.url().toString());
        browser.awaitText("h1", "Cluster");
    }

    @AfterEach
    void noScriptHasFailed() {
        assertThat(browser.errors()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void aDoubleClickRestoresOneVersionOnce(Device device) {
        var key = "/restore/" + device;
        client.kv().put(key, "first");
        client.kv().put(key, "second");
        browser.navigateTo("keys?tab=history&key=" + key);
        var second = "//ul[contains(., 'version 3')]/li[contains(., 'version 2')]/button";
        browser.clickTwice(device, "//li[contains(., 'version 1')]/button", second);
        browser.awaitCount(".versions button:enabled", 2);
        assertThat(stored(key).version()).isEqualTo(3);
        assertThat(stored(key).value().string()).isEqualTo("first");

        browser.clickAt(second + "[not(@disabled)]");
        browser.awaitText(".versions", "version 4");
        assertThat(stored(key).value().string()).isEqualTo("second");
    }

    @ParameterizedTest
    @EnumSource
    void aDoubleClickConfirmsNeitherADialogNorAWarning(Device device) {
        var key = "/confirm/" + device;
        client.kv().put(key, "first");
        browser.navigateTo("keys?key=" + key);
        browser.clickTwice(device, "//button[.='Delete']", "//dialog//button[.='Delete']");
        browser.awaitCount(CONFIRMATION, 1);
        browser.confirm("Cancel");

        browser.click("Edit");
        browser.type("textarea", "mine");
        client.kv().put(key, "theirs");
        browser.clickTwice(device, "//button[.='Save']", "//button[.='Overwrite']");
        browser.awaitCount(CONFIRMATION, 1);
        assertThat(stored(key).value().string()).isEqualTo("theirs");
        browser.confirm("Overwrite");
        assertThat(stored(key).value().string()).isEqualTo("mine");
    }

    @Test
    void aDoubleClickOnKeepEditingDoesNotCancel() {
        browser.navigateTo("keys?key=/form");
        browser.click("Edit");
        browser.type("textarea", "typed");
        browser.press(Keys.ESCAPE);
        browser.clickTwice(Device.POINTER, "//button[.='Keep editing']", "//button[.='Cancel']");
        assertThat(browser.findAll("dialog[open]")).hasSize(1);
        browser.confirm("Cancel");
    }

    @ParameterizedTest
    @CsvSource({
        "keys?key=/form, Edit, textarea",
        "keys, New key, textarea",
        "keys, Export, dialog [name=prefix]",
        "cluster, Compact history, dialog [name=revision]"
    })
    void backAndReloadAskOnlyIfTextWouldBeLost(String route, String button, String field) {
        browser.navigateTo("leases");
        browser.navigateTo(route);
        browser.click(button);
        browser.awaitCount(field, 1);
        assertThat(asksBeforeUnloading()).isFalse();
        browser.back();
        browser.awaitText("h1", "Leases");

        browser.navigateTo(route);
        browser.click(button);
        browser.type(field, "typed");
        assertThat(asksBeforeUnloading()).isTrue();
        browser.back();
        browser.awaitText("dialog", QUESTION);
        browser.click("Keep editing");
        assertThat(browser.findAll(field).getFirst().getDomProperty("value")).isEqualTo("typed");
        assertThat(browser.url()).endsWith("#/" + route);

        browser.back();
        browser.confirm("Discard");
        browser.awaitText("h1", "Leases");
        assertThat(asksBeforeUnloading()).isFalse();
    }

    @Test
    void discardingFollowsANewAddressButNotEscape() {
        browser.navigateTo("keys");
        browser.click("New key");
        browser.type("textarea", "typed");
        browser.navigateTo("access");
        browser.click("Keep editing");
        browser.press(Keys.ESCAPE);
        browser.confirm("Discard");

        browser.click("New key");
        browser.type("textarea", "typed");
        browser.navigateTo("space");
        browser.confirm("Discard");
        browser.awaitText("h1", "Space");
    }

    @Test
    void aSearchWithoutAResultIsNoMatch() {
        browser.navigateTo("leases");
        browser.awaitText("main", "No leases");
        var id = Long.toHexString(client.lease().grant(Duration.ofHours(1)).id());
        for (var spelling : List.of(id.toUpperCase(Locale.ROOT), " 0X0" + id + " ")) {
            browser.type("[name=id]", "ffff", Keys.ENTER);
            browser.awaitText("main", "No match");
            browser.type("[name=id]", spelling, Keys.ENTER);
            browser.awaitText("table", id);
        }

        browser.navigateTo("access");
        browser.awaitText("main", "No users", "No roles");
        for (var route : List.of("access?name=absent", "keys?prefix=/absent", "space?prefix=/absent")) {
            browser.navigateTo(route);
            browser.awaitText("main", "No match");
            assertThat(browser.text("main")).doesNotContain("No users", "No roles", "No keys");
        }
    }

    @Test
    void anImportsErrorEndsWithItsFile() throws Exception {
        browser.navigateTo("keys");
        browser.click("Import");
        for (var replacement : List.of("other.json", "large.json")) {
            browser.chooseFile(exportFile("large.json", "x".repeat(200_000)));
            browser.click("Import 1 key");
            browser.awaitCount("dialog .banner.bad", 1);
            browser.chooseFile(exportFile(replacement, "small"));
            browser.awaitCount("dialog .banner.bad", 0);
        }
        browser.click("Import 1 key");
        browser.awaitText("dialog", "Imported 1 key");
        assertThat(stored("/imported").value().string()).isEqualTo("small");
    }

    @Test
    void aFormsErrorEndsWithItsInput() {
        browser.navigateTo("keys");
        browser.click("New key");
        browser.type("dialog [name=key]", "/form");
        browser.click("Create");
        browser.awaitText("dialog", "This key already exists");
        browser.type("dialog [name=key]", "/created");
        browser.awaitCount("dialog .banner", 0);
        browser.confirm("Create");
        browser.awaitText(".detail", "/created");
    }

    @Test
    void aRestoresErrorEndsWithItsView() {
        client.kv().put("/compacted", "first");
        long revision = client.kv().put("/compacted", "second").header().revision();
        browser.navigateTo("keys?tab=history&key=/compacted");
        browser.awaitText(".versions", "version 1");
        client.kv().compact(revision);
        client.kv().put("/form", "stored");
        browser.click("Restore");
        browser.awaitText(".detail", "Restore failed");
        browser.click("Value");
        browser.awaitCount(".detail .banner", 0);
    }

    @ParameterizedTest
    @CsvSource({"watch, Live", "cluster, Healthy", "keys?key=/form, stored"})
    void aLiveViewWarnsWhileResponsesAreLate(String route, String content) {
        // The responses stall as in a hanging SSH tunnel.
        browser.evaluate("""
                const send = fetch;
                window.fetch = async (...request) => new Response((await send(...request)).body.pipeThrough(
                  new TransformStream({transform: async (chunk, out) => { await window.stall?.promise; out.enqueue(chunk); }})));
                """);
        browser.navigateTo(route);
        browser.awaitText("main", content);
        browser.evaluate("window.stall = Promise.withResolvers()");
        browser.awaitText(".banner.warn", "may be out of date");
        assertThat(browser.text("main")).doesNotContain("Live");
        browser.evaluate("window.stall.resolve()");
        browser.awaitCount(".banner.warn", 0);
        browser.awaitText("main", content);
    }

    /// WebDriver accepts the browser's own question, so this only checks whether the page requests it.
    private static boolean asksBeforeUnloading() {
        return Boolean.parseBoolean(
                browser.evaluate("return !dispatchEvent(new Event('beforeunload', {cancelable: true}))"));
    }

    private static Path exportFile(String name, String value) throws IOException {
        return Files.writeString(
                SCOPE.directory().resolve(name),
                "{\"entries\": [{\"key\": \"/imported\", \"value\": \"" + value + "\"}]}");
    }

    private static KeyValue stored(String key) {
        return client.kv().get(key).first().orElseThrow();
    }
}
