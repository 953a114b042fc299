package dev.cetera.lab.interop.config;

import static dev.cetera.lab.cluster.Cluster.WAIT_TIMEOUT;
import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.testkit.LoopbackPorts;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Gives spellings of addresses to etcd 3.7 and its `etcdctl`, and then to Cetera. Needs IPv6 on loopback.
///
/// A row begins with who accepts it: `both`, `ours` or `none`, so the table cannot drift from etcd. `{a}` is a free
/// port for each letter, and `{dir}` the servers' working directory, to which `{rel}` leads from that of the commands.
@Tag("interop")
class SpellingsInteropTest {
    /// The member of [#ENDPOINTS] and [#PROXIES]. Its certificate names `localhost` and 127.0.0.1.
    private static final String MEMBER = "--listen-client-urls=http://[::]:{m},https://[::]:{s},unix://plain:1,"
            + "unix://{dir}/absolute,unixs://{dir}/other --advertise-client-urls=http://127.0.0.1:{m}"
            + " --cert-file={cert} --key-file={key}";

    /// A second member for [#ENDPOINTS], whose certificate has only the name `named`.
    private static final String NAMED_MEMBER =
            "--listen-client-urls=http://127.0.0.1:{n},unixs://named:1,unixs://wrong:1"
                    + " --listen-peer-urls=http://127.0.0.1:{q} --cert-file={namedCert} --key-file={namedKey}";

    /// The value of `--endpoints`, between bars, and any other flags.
    private static final String ENDPOINTS = """
            both |:{m}|
            both |http://:{m}|
            both |[]:{m}|
            both |HTTP://127.0.0.1:{m}|
            both |LOCALHOST:{m}|
            both |127.0.0.1:000{m}|
            both |127.0.0.1:+{m}|
            ours |127.0.0.01:{m}|
            none |127.0.0.1:|
            both |[127.0.0.1]:{m}|
            both |[localhost]:{m}|
            ours |http://[127.0.0.1]:{m}|
            both |[0:0:0:0:0:0:0:1]:{m}|
            both |http://[::1%25lo]:{m}|
            ours |[::1%1]:{m}|
            both |[::ffff:127.0.0.1]:{m}|
            both |[::ffff:7f00:1]:{m}|
            both |[::]:{m}|
            both |0.0.0.0:{m}|
            both |http://127.0.0.1:{m}/|
            both |http://127.0.0.1:{m}/v3|
            both |http://127.0.0.1:{m}?a=b|
            both |http://127.0.0.1:{m}#a|
            both |http://user:secret@127.0.0.1:{m}|
            ours |127.0.0.1:{m}/|
            ours |dns:///127.0.0.1:{m}|
            none |tcp://127.0.0.1:{m}|
            both | 127.0.0.1:{m} |
            both |,127.0.0.1:{m},, :{m},|
            both |"127.0.0.1:{m}",""|
            ours |"127.0.0.1:{m},:{m}"|
            both |127.0.0.1:,127.0.0.1:{m}|
            none |,|
            none |""|
            none ||
            both |unix://{rel}/plain:1|
            both |unix:{rel}/plain:1|
            both |unix:{dir}/absolute|
            both |unix://{dir}/absolute|
            both |unix://{dir}/absolute,|
            both |https://localhost:{s}| --cacert={ca}
            both |,HTTPS://LOCALHOST:{s}| --cacert={ca}
            none |https://:{s}| --cacert={ca}
            both |https://:{s}| --cacert={ca} --insecure-skip-tls-verify
            none |https://0.0.0.0:{s}| --cacert={ca}
            both |unixs://{dir}/named:1| --cacert={ca}
            both |unixs:{dir}/named:1| --cacert={ca}
            none |unixs://{dir}/wrong:1| --cacert={ca}
            ours |unixs://{dir}/other| --cacert={ca}
            """;

    /// A member's flags, and the addresses at which it must then listen. `_` is a space. Rows have several
    /// spellings, because each takes a start. The member lists of both programs must be equal, with their IDs.
    private static final String MEMBERS = """
            both | --listen-client-urls=HTTP://127.0.0.1:{c},_http://127.0.0.1:000{a}_,http://[::ffff:127.0.0.1]:{b},http://[0:0:0:0:0:0:0:1]:{d},http://[::0]:{e},http://0.0.0.0:{f},http://localhost:{g} | 127.0.0.1:{a} 127.0.0.1:{b} ::1:{d} 127.0.0.1:{e} ::1:{e} 127.0.0.1:{f} ::1:{f} 127.0.0.1:{g}
            both | --listen-client-urls=http://127.0.0.1:{c},http://127.0.0.1: --listen-peer-urls=http://127.0.0.1:{p},http://127.0.0.1:{p} --advertise-client-urls= | 127.0.0.1:{p}
            both | --listen-client-urls=http://127.0.0.1:{c},unix://a,UNIX://./b,unix://c:1,unix:{dir}/d --listen-metrics-urls=unix://e,http://[::]:{a} | {dir}/a {dir}/b {dir}/c:1 {dir}/d {dir}/e 127.0.0.1:{a} ::1:{a}
            both | --advertise-client-urls=HTTP://Localhost.:0{c},_http://[::1%25lo]:{c},http://[::ffff:7f00:1]:{c},http://localhost:,unix://a,unix://{dir}/a,unix://a |
            both | --initial-advertise-peer-urls=http://[::1]:{p},http://127.0.0.1:{a},http://[::1%25lo]:{b},HTTP://127.0.0.1:{d} --initial-cluster=m=http://[0:0:0:0:0:0:0:1]:{p},,m=http://[::FFFF:127.0.0.1]:{a},m=http://[0::1%25lo]:{b},m=_http://127.0.0.1:0{d}, |
            both | --listen-peer-urls=unix://peer --initial-advertise-peer-urls=unix://peer,unix://{dir}/peer --initial-cluster=m=unix://peer,m=unix://{dir}/peer | {dir}/peer
            ours | --listen-client-urls=http://127.0.0.1:{c},http://[127.0.0.1]:{b},http://[::1%251]:{d} --advertise-client-urls=http://:{c} | 127.0.0.1:{b} ::1:{d}
            none | --listen-client-urls=http://127.0.0.1:{c},http://127.0.0.01:{a} |
            none | --listen-client-urls=http://127.0.0.1:{c},http://127.1:{a} |
            none | --listen-client-urls=http://127.0.0.1:{c},http://0:{a} |
            none | --initial-cluster=m=http://[::1]:{p} |
            none | --listen-client-urls=http://127.0.0.1:{c}/ |
            none | --listen-client-urls=http://:{c} |
            none | --listen-client-urls=http://127.0.0.1 |
            none | --listen-client-urls=http://127.0.0.1:{c},http://127.0.0.1:70000 |
            """;

    /// A proxy's arguments, and the addresses at which it must listen. It must also forward a request from `{c}`.
    private static final String PROXIES = """
            both | grpc-proxy start --endpoints=,":{m}" --listen-addr=:{c} --metrics-addr=http://:{a} | ::1:{c} ::1:{a}
            both | grpc-proxy start --endpoints=unix://{dir}/absolute --listen-addr=[::]:000{c} --metrics-addr=HTTP://127.0.0.1:{a}/metrics | ::1:{c} 127.0.0.1:{a}
            both | grpc-proxy start --endpoints=127.0.0.1:,unix:plain:1 --listen-addr=[::ffff:127.0.0.1]:+{c} |
            both | gateway start --endpoints="HTTP://[::ffff:127.0.0.1]:0{m}/" --listen-addr=[localhost]:{c} |
            ours | gateway start --endpoints=,:{m} --listen-addr=:{c} | ::1:{c}
            none | grpc-proxy start --endpoints= --listen-addr=127.0.0.1:{c} |
            """;

    private static final String MEMBER_DEFAULTS = "--name=m --listen-client-urls=http://127.0.0.1:{c}"
            + " --advertise-client-urls=http://127.0.0.1:{c} --listen-peer-urls=http://127.0.0.1:{p}"
            + " --initial-advertise-peer-urls=http://127.0.0.1:{p} --initial-cluster=m=http://127.0.0.1:{p}"
            + " --heartbeat-interval=10 --election-timeout=100 ";

    private static final Pattern PLACEHOLDER = Pattern.compile("\\{(\\w+)}");

    @RegisterExtension
    final TestScope scope = new TestScope();

    private final Map<String, String> values = new HashMap<>();
    private final SoftAssertions softly = new SoftAssertions();
    private int starts;

    private enum Side {
        GO,
        CETERA;

        boolean accepts(String row) {
            return row.startsWith("both") || (this == CETERA && row.startsWith("ours"));
        }
    }

    private record Result(boolean succeeded, String output) {}

    @Test
    void whatWorksWithGoWorksWithCetera() throws Exception {
        var directory = scope.directory();
        var ca = new TestCa(directory, "ca");
        var certificate = ca.sign("member", TestCa.CertificateSpec.of("member", "DNS:localhost", "IP:127.0.0.1"));
        var named = ca.sign("named", TestCa.CertificateSpec.of("named", "DNS:named"));
        values.put("namedCert", named.certificate().toString());
        values.put("namedKey", named.key().toString());
        values.put("cert", certificate.certificate().toString());
        values.put("key", certificate.key().toString());
        values.put("ca", ca.file().toString());
        values.put("dir", directory.toString());
        values.put("rel", Path.of("").toAbsolutePath().relativize(directory).toString());

        var memberLists = new HashMap<String, String>();
        for (var side : Side.values()) {
            for (var row : MEMBERS.lines().toList()) {
                var result = runServer(side, row, MEMBER_DEFAULTS + "--data-dir=data" + starts + " ");
                if (result.succeeded() && memberLists.putIfAbsent(row, result.output()) != null) {
                    softly.assertThat(result.output()).as(row).isEqualTo(memberLists.get(row));
                }
            }
            var member = start(side, MEMBER_DEFAULTS + "--data-dir=" + side + " " + MEMBER);
            assertThat(awaitService(member, "{m}").succeeded()).as(log()).isTrue();
            var namedMember = start(side, MEMBER_DEFAULTS + "--data-dir=named" + side + " " + NAMED_MEMBER);
            assertThat(awaitService(namedMember, "{n}").succeeded()).as(log()).isTrue();
            for (var row : ENDPOINTS.lines().toList()) {
                var cells = row.split("\\|", -1);
                var result = ctl(side, cells[1], cells[2] + " put key value", side.accepts(row));
                expect(side, row, result);
            }
            for (var row : PROXIES.lines().toList()) {
                var _ = runServer(side, row, "");
            }
            member.destroyForcibly().waitFor();
            namedMember.destroyForcibly().waitFor();
        }
        softly.assertAll();
    }

    private void expect(Side side, String row, Result result) {
        softly.assertThat(result.succeeded())
                .as("%s: %s%n%s", side, row, result.output())
                .isEqualTo(side.accepts(row));
    }

    private Result runServer(Side side, String row, String defaults) throws Exception {
        var cells = row.split("\\|", -1);
        var server = start(side, defaults + cells[1].strip());
        var result = awaitService(server, "{c}");
        expect(side, row, result);
        if (result.succeeded() && !cells[2].isBlank()) {
            for (var address : expand(cells[2]).strip().split(" ", -1)) {
                softly.assertThatCode(() -> connect(address))
                        .as("%s listens at %s: %s", side, address, row)
                        .doesNotThrowAnyException();
            }
        }
        server.destroyForcibly().waitFor();
        return result;
    }

    private Process start(Side side, String arguments) throws IOException {
        starts++;
        var program = side == Side.GO ? Program.etcd("3.7") : Program.underTestWithoutTraining();
        var command = new ArrayList<>(program.command());
        for (var argument : arguments.split(" ", -1)) {
            command.add(expand(argument.replace('_', ' ')));
        }
        var builder = new ProcessBuilder(command)
                .directory(scope.directory().toFile())
                .redirectErrorStream(true)
                .redirectOutput(scope.directory().resolve("log" + starts).toFile());
        builder.environment().putAll(program.environment());
        var process = builder.start();
        var _ = scope.<AutoCloseable>closing(() -> process.destroyForcibly().waitFor());
        return process;
    }

    /// Returns the member list that a server gives at a port, or else its log.
    private Result awaitService(Process server, String port) throws IOException {
        var address = "127.0.0.1:" + port;
        var members = new StringBuilder();
        softly.assertThatCode(() -> await("the server serves or ends", WAIT_TIMEOUT, () -> {
                    if (server.isAlive()) {
                        connect(expand(address));
                        if (ctl(Side.GO, address, "get key", false).succeeded()) {
                            members.append(
                                    ctl(Side.GO, address, "member list", true).output());
                        }
                    }
                    return !members.isEmpty() || !server.isAlive();
                }))
                .doesNotThrowAnyException();
        return members.isEmpty() ? new Result(false, log()) : new Result(true, members.toString());
    }

    private String log() throws IOException {
        var text = Files.readString(scope.directory().resolve("log" + starts));
        return text.substring(Math.max(0, text.length() - 500));
    }

    /// Runs a side's command line.
    ///
    /// @param isPatient false if a failure is expected, which Go reports only at the deadline
    private Result ctl(Side side, String endpoints, String arguments, boolean isPatient) throws Exception {
        var timeout = isPatient ? "20s" : "400ms";
        var flags = List.of(
                "--endpoints=" + expand(endpoints), "--dial-timeout=" + timeout, "--command-timeout=" + timeout);
        if (side == Side.CETERA) {
            var result = Ceteractl.run(Map.of(), flags, expand(arguments));
            return new Result(result.code() == 0, result.out() + result.err());
        }
        var command = new ArrayList<>(flags);
        command.addFirst(ReferencePrograms.path("etcdctl-3.7", "etcdctl").toString());
        command.addAll(List.of(expand(arguments).strip().split(" ", -1)));
        var process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try (var out = process.getInputStream()) {
            var output = new String(out.readAllBytes(), StandardCharsets.UTF_8);
            return new Result(process.waitFor() == 0, output);
        }
    }

    private static void connect(String address) throws IOException {
        if (address.startsWith("/")) {
            SocketChannel.open(UnixDomainSocketAddress.of(address)).close();
            return;
        }
        int colon = address.lastIndexOf(':');
        new Socket(InetAddress.ofLiteral(address.substring(0, colon)), Integer.parseInt(address.substring(colon + 1)))
                .close();
    }

    private String expand(String text) {
        return PLACEHOLDER
                .matcher(text)
                .replaceAll(match -> Matcher.quoteReplacement(
                        values.computeIfAbsent(match.group(1), _ -> String.valueOf(LoopbackPorts.freePort()))));
    }
}
