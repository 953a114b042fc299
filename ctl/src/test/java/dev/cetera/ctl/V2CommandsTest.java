package dev.cetera.ctl;

import static dev.cetera.testkit.LoopbackPorts.freePort;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.cetera.testkit.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The v2 commands against scripted responses. `CeteractlV2InteropTest` compares them with etcdctl.
class V2CommandsTest {
    private static final String SET_RESPONSE =
            "200 {'action':'set','node':{'key':'/a','value':'$(v)','modifiedIndex':7}}";
    private static final String INDEX_CLEARED_RESPONSE =
            "400 {'errorCode':401,'message':'cleared','cause':'x','index':9}";

    private final Queue<String> responses = new ConcurrentLinkedQueue<>();
    private final Queue<String> requests = new ConcurrentLinkedQueue<>();
    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    private final String endpoint = "http://127.0.0.1:" + server.getAddress().getPort();

    @TempDir
    Path dir;

    V2CommandsTest() throws IOException {
        server.createContext("/", exchange -> {
            var body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
            requests.add((exchange.getRequestMethod() + " " + exchange.getRequestURI() + " " + body).strip());
            var response = Objects.requireNonNullElse(responses.poll(), "404 unexpected request");
            exchange.sendResponseHeaders(Integer.parseInt(response.substring(0, 3)), 0);
            exchange.getResponseBody()
                    .write(response.substring(3).replace('\'', '"').getBytes(UTF_8));
            exchange.close();
        });
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private static CommandResult run(String endpoints, String... arguments) {
        var line = new ArrayList<>(List.of("--timeout=1m", "--total-timeout=1m"));
        line.addAll(List.of(arguments));
        return CommandResult.runCtl(
                Map.of("ETCDCTL_API", "2", "ETCDCTL_ENDPOINTS", endpoints), line.toArray(String[]::new));
    }

    private static String closedEndpoint() {
        return "http://127.0.0.1:" + freePort();
    }

    @Test
    void usesTheAdvertisedUrlsAndSendsBytesUnchanged() {
        responses.addAll(List.of("200 {'members':[{'clientURLs':['" + endpoint + "/advertised']}]}", SET_RESPONSE));

        assertThat(run(endpoint, "set", "a b?", "\udcff&").out()).isEqualTo("$(v)\n");
        assertThat(requests).containsExactly("GET /v2/members", "PUT /advertised/v2/keys/a%20b%3F value=%FF%26");
    }

    @Test
    void anArgumentThatWouldBeIgnoredFailsBeforeAnyRequest() {
        var lines = "set k two words,mk k two words,mk --in-order k two words,update k two words,set k -- -1,"
                + "rm a b,rmdir a b,mkdir a b,setdir a b,updatedir a b,get a b,ls a b,watch a b,cluster-health a,backup a";
        for (var line : lines.split(",", -1)) {
            var result = run(endpoint, line.split(" ", -1));
            assertThat(result.err()).as(line).contains("would be ignored").doesNotContain("words");
            assertThat(result.code()).as(line).isEqualTo(1);
        }
        assertThat(run(endpoint, "ls", "-p", "/", "--sort").err()).contains("put all flags");
        assertThat(requests).isEmpty();
    }

    @Test
    void aFlagBetweenKeyAndValueIsRefusedBecauseEtcdctlSwapsThem() {
        for (var command : List.of("set", "mk", "update")) {
            assertThat(run(endpoint, command, "key", "--ttl", "5", "value").err())
                    .contains("would swap them");
        }
        assertThat(requests).isEmpty();

        for (var line : List.of("set --ttl 5 key value", "set key value --ttl 5", "set --ttl 5 -- key value")) {
            requests.clear();
            run(endpoint, ("--no-sync " + line).split(" ", -1));
            assertThat(requests).as(line).singleElement().asString().contains("/v2/keys/key", "value=value");
        }
    }

    @Test
    void onlyRepeatableRequestsGoToTheNextEndpointAfterAServerError() {
        var endpoints = endpoint + "," + endpoint;
        responses.addAll(List.of("500", SET_RESPONSE));
        assertThat(run(endpoints, "--no-sync", "set", "a", "1").code()).isZero();

        for (var line : List.of("mk a 1", "mk --in-order a 1", "mkdir a", "rm a")) {
            requests.clear();
            responses.add("500");
            assertThat(run(endpoints, ("--no-sync " + line).split(" ", -1)))
                    .isEqualTo(
                            new CommandResult(4, "", "Error:  client: etcd member " + endpoint + " has no leader\n"));
            assertThat(requests).as(line).hasSize(1);
        }
    }

    /// These are etcdctl's usual results. Its dial can time out first, so no test compares with it.
    @Test
    void anExpiredTotalTimeoutFailsTheCommand() {
        var message = "Error:  context deadline exceeded\n";

        assertThat(run(endpoint, "--total-timeout=1ns", "get", "a")).isEqualTo(new CommandResult(2, "", message));
        assertThat(run(endpoint, "--total-timeout=1ns", "--no-sync", "get", "a"))
                .isEqualTo(new CommandResult(4, "", message));
    }

    @Test
    void aRequestThatWasNotSentGoesToTheNextEndpoint() throws IOException {
        responses.add(SET_RESPONSE);

        assertThat(run((closedEndpoint() + ",").repeat(20) + endpoint, "--no-sync", "mk", "a", "1")
                        .code())
                .isZero();
    }

    @Test
    void aWatchContinuesAfterItsLastEvent() {
        responses.addAll(List.of(
                "200",
                SET_RESPONSE,
                "200 {'action':'set','node':{'dir':true,'modifiedIndex':8}}",
                INDEX_CLEARED_RESPONSE));

        assertThat(run(endpoint, "--no-sync", "watch", "/", "-f", "-r"))
                .isEqualTo(new CommandResult(4, "[set] /a\n$(v)\n", "Error:  401: cleared (x) [9]\n"));
        assertThat(requests)
                .map(request -> request.replace("GET /v2/keys/?recursive=true&wait=true&waitIndex=", ""))
                .containsExactly("0", "0", "8", "9");
    }

    @Test
    void execWatchPassesTheEventInVariables() {
        responses.addAll(List.of(SET_RESPONSE, INDEX_CLEARED_RESPONSE));
        var file = dir.resolve("event");
        var script = "echo \"$ETCD_WATCH_ACTION $ETCD_WATCH_KEY $ETCD_WATCH_VALUE $ETCD_WATCH_MODIFIED_INDEX\" >\"$0\"";

        assertThat(run(endpoint, "--no-sync", "exec-watch", "/a", "--", "sh", "-c", script, file.toString())
                        .code())
                .isEqualTo(4);
        Await.await(
                "the program's output",
                Duration.ofSeconds(60),
                () -> Files.exists(file) && Files.readString(file).equals("set /a $(v) 7\n"));
    }

    @Test
    void clusterHealthReportsEachMember() throws IOException {
        var unreachableEndpoint = closedEndpoint();
        responses.add("200 {'members':[{'id':'a','clientURLs':['" + unreachableEndpoint + "','" + endpoint + "']},"
                + "{'id':'b','clientURLs':['" + endpoint + "']},{'id':'c'}]}");
        responses.addAll(List.of("200 {'health':true}", "503 {'health':'false'}"));

        var result = run(endpoint, "cluster-health");

        assertThat(result.code()).isEqualTo(5);
        assertThat(result.out().lines())
                .containsExactly(
                        "failed to check the health of member a on " + unreachableEndpoint + ": Get "
                                + unreachableEndpoint + "/health: dial tcp "
                                + unreachableEndpoint.substring("http://".length()) + ": connect: connection refused",
                        "member a is healthy: got healthy result from " + endpoint,
                        "member b is unhealthy: got unhealthy result from " + endpoint,
                        "member c is unreachable: no available published client urls",
                        "cluster is degraded");
    }

    @Test
    void removesAMemberByItsIdOnly() {
        var members = "200 {'members':[{'id':'a1','name':'m'}]}";
        responses.addAll(List.of(members, members, "410"));

        assertThat(run(endpoint, "--no-sync", "member", "remove", "m").err()).contains("member remove a1");
        assertThat(run(endpoint, "--no-sync", "member", "remove", "a1").out())
                .isEqualTo("Removed member a1 from cluster\n");
        assertThat(requests).containsExactly("GET /v2/members", "GET /v2/members", "DELETE /v2/members/a1");
    }

    @Test
    void argumentsCannotAddressAnotherResource() {
        assertThat(run(endpoint, "--no-sync", "rm", "../members/a1").code()).isEqualTo(1);
        assertThat(run(endpoint, "--no-sync", "user", "remove", "../enable").code())
                .isEqualTo(1);
        assertThat(requests).isEmpty();
    }

    @Test
    void aFailedBackupChangesNothing() throws IOException {
        var source = "--data-dir=" + dir.resolve("absent");
        var target = "--backup-dir=" + dir.resolve("backup");
        assertThat(run(endpoint, "backup", source, target).code()).isEqualTo(1);
        assertThat(run(endpoint, "backup", source, target, "--with-v3").code()).isEqualTo(1);
        assertThat(dir).isEmptyDirectory();

        var existingDirectory = Files.createDirectories(dir.resolve("backup/member/snap"));
        assertThat(run(endpoint, "backup", source, target).err()).endsWith("/member\" to be empty\n");
        assertThat(existingDirectory).exists();
    }
}
