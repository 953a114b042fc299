package dev.cetera.lab.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Chromium opens pages of several sites, which try to use a member. It resolves all of their names to loopback.
@Tag("interop")
@Tag("release")
class WebPagesInteropTest {
    /// Writes a key without a preflight request, and returns the outcomes of two reads and a watch.
    private static final String ATTEMPTS = """
            const [member, key] = arguments;
            const status = (path, options) => fetch(member + path, options).then(r => r.status, () => 'failed');
            const post = (path, body, mode) => status(path, {method: 'POST', body: JSON.stringify(body), mode});
            const watch = () => new Promise(resolve => {
              const socket = new WebSocket(member.replace('http', 'ws') + '/v3/watch');
              socket.onopen = () => socket.send(JSON.stringify({create_request: {key: btoa(key)}}));
              socket.onmessage = () => resolve('open');
              socket.onerror = () => resolve('failed');
            });
            return (async () => {
              await post('/v3/kv/put', {key: btoa(key), value: btoa('written')}, 'no-cors');
              return `get ${await post('/v3/kv/range', {key: btoa(key)}, 'cors')},`
                + ` v2 ${await status('/v2/keys')}, watch ${await watch()}`;
            })();
            """;

    private static final String SERVED = "get 200, v2 200, watch open, put written";
    private static final String REFUSED = "get failed, v2 failed, watch failed, put nothing";

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void foreignPagesAreRefusedAndTheConsoleAndAListedOriginWork() throws Exception {
        var browser = scope.closing(new Browser(scope.directory()));
        int sitePort = serveEmptyPages();
        var foreign = "http://page.example:" + sitePort;
        var listed = "http://listed.example:" + sitePort;
        var cluster = scope.closing(Cluster.of(scope.directory(), 1)).start(List.of(Program.underTest()));
        var member = cluster.member(0);
        var url = member.endpoint();
        var rebound = url.replace("127.0.0.1", "page.example");
        var reboundPeer = "http://page.example:" + member.peerPort();

        assertThat(attempt(browser, member, foreign, url)).isEqualTo(REFUSED);
        // After rebinding, a page has the origin of any URL that the member serves under its name.
        assertThat(attempt(browser, member, rebound + "/version", rebound))
                .isEqualTo("get 421, v2 421, watch failed, put nothing");
        browser.open(reboundPeer + "/version");
        assertThat(browser.evaluate("""
                        const requests = [fetch('/members'), fetch('/members/join', {method: 'POST'})];
                        return Promise.all(requests).then(all => all.map(r => r.status).join());
                        """)).isEqualTo("421,403");
        assertThat(attempt(browser, member, "http://127.0.0.1:" + sitePort, url))
                .isEqualTo(SERVED);
        browser.open(ConsoleProcess.start(scope, cluster, "console", List.of("--endpoints=" + url)));
        browser.awaitText("main", "Healthy", "Leader");

        member.terminate();
        member.start(member.program(), "--cors=" + listed);
        assertThat(attempt(browser, member, listed, url)).isEqualTo(SERVED);
        assertThat(attempt(browser, member, foreign, url)).isEqualTo(REFUSED);

        // The control: it is the member that has refused these pages, and not the browser.
        member.terminate();
        member.start(member.program(), "--cors=*", "--host-whitelist=*");
        assertThat(attempt(browser, member, foreign, url)).isEqualTo(SERVED);
        assertThat(attempt(browser, member, rebound + "/version", rebound)).isEqualTo(SERVED);
    }

    private int serveEmptyPages() throws IOException {
        var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0, "/", exchange -> {
            try (exchange) {
                var page = "<!doctype html><title>A site</title>".getBytes(UTF_8);
                exchange.sendResponseHeaders(200, page.length);
                exchange.getResponseBody().write(page);
            }
        });
        server.start();
        scope.<AutoCloseable>closing(() -> server.stop(0));
        return server.getAddress().getPort();
    }

    /// Returns what a page achieves at the member under a URL.
    private static String attempt(Browser browser, Member member, String page, String memberUrl) {
        browser.open(page);
        var outcome = browser.evaluate(ATTEMPTS, memberUrl, "key");
        var deleted = Ceteractl.forMember(member).runOk("del key").strip();
        return outcome + ", put " + (deleted.equals("1") ? "written" : "nothing");
    }
}
