package dev.cetera.lab.interop.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.interop.CommandLines;
import dev.cetera.lab.interop.CommandLines.Line;
import dev.cetera.lab.interop.CommandLines.Result;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.DnsServer;
import dev.cetera.testkit.LoopbackPorts;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Gives the same v2 command lines to etcdctl 3.3 and to ceteractl, each on an etcd 3.3 of its own, and compares exit
/// codes and both outputs.
@Tag("interop")
class CeteractlV2InteropTest {
    private static final Map<String, String> V2_ENVIRONMENT = Map.of("ETCDCTL_API", "2");

    /// Each runs in every output format, below a directory of its own.
    private static final String KEY_COMMANDS = """
            set /@/a 1
            set @/a <b>&ü+%25;=
            set /@/a 2 --ttl 500
            set --swap-with-value 1 /@/a 3
            set /@/a 3 -swap-with-value=2
            set /@/a 4 --swap-with-index 1
            set -- /@/dash -1
            set /@/ü?#%+ ''
            get /@/a
            get -q //@/./x/../a
            get /@/none
            get /@
            mk /@/a 5
            mk /@/b 5
            mk --in-order /@/queue job
            update /@/b 6
            update /@/none 6
            mkdir /@/d
            mkdir /@/d
            mkdir /@/t --ttl 500
            setdir /@/d
            setdir /@/e
            updatedir /@/t
            updatedir /@/none
            set /@/a/below 1
            ls --sort /@
            ls --sort -r -p /@
            ls /@/a
            ls /@/d
            watch --after-index 1 /@/a
            watch -r --after-index 1 /@/queue
            rm /@/a --with-value 9
            rm /@/a --with-value 3
            rm /@/b --with-index 1
            rm /@/b
            rm /@/d
            rm --dir /@/d
            rmdir /@/e
            rmdir /@/queue
            rm -r /@/queue
            rm -r /
            """;

    /// `#` stands for the ID of the member.
    private static final String OTHER_COMMANDS = """
            ls --sort
            -o other get /simple/dash
            --debug --no-sync set /debug a&b --ttl 0
            --debug get /debug
            get
            set /key
            mkdir
            watch
            exec-watch /key
            exec-watch --after-index 1 /simple/a -- /no/such/program
            nothing
            ge /debug
            help nothing
            member nothing
            --nothing ls
            get --nothing
            get /debug --endpoints=x
            set /key -1
            set --ttl soon /key 1
            set --ttl
            ls -r --recursive
            ls -rp
            ls --sort=maybe
            cluster-health
            member list
            member list more
            member add one
            member add other ftp://127.0.0.1:1
            member add other http://127.0.0.1
            member remove
            member remove 1234
            member update #
            member update 1234 http://127.0.0.1:1
            member update # http://127.0.0.1:1,http://127.0.0.1:2
            member add other http://127.0.0.1:1
            member list
            user list
            user add
            user add alice:secret
            user add alice:
            user add bob:
            user get alice
            user get nobody
            role add writer
            role add writer
            role add reader
            role list
            role grant writer
            role grant writer --path a/../b --read
            role grant writer --path /a
            role grant writer --path /a --read --write
            role grant writer --path /simple/* --rw
            role grant writer --path /simple/* --write
            role grant writer --path /other --write
            role grant nobody --path /a --read
            role revoke writer --path /simple/* --read
            role revoke writer --path /none --read
            role get writer
            role get reader
            role get nobody
            user grant alice
            user grant alice --roles writer --roles reader
            user grant alice --roles writer
            user get alice
            user revoke alice --roles reader
            user get alice
            auth enable
            user add root:toor
            auth enable now
            auth enable
            user list
            role list
            -u root:toor user list
            -u root:toor role remove guest
            -u root:toor role remove guest
            set /simple/x 1
            -u alice:wrong set /simple/x 1
            -u alice:secret set /simple/x 1
            -u alice:secret get /simple/x
            -u root:toor user remove root
            -u root:toor user remove alice
            auth disable
            --username root:toor auth disable
            auth disable
            member add other http://127.0.0.1:3
            """;

    @RegisterExtension
    final TestScope scope = new TestScope();

    private final SoftAssertions softly = new SoftAssertions();

    private Member start(String name) throws Exception {
        var member = Member.create(scope.directory(), name).start(Program.etcd("3.3"));
        // Setting the cluster version raises the v2 index.
        Await.await(
                "the cluster version",
                Cluster.WAIT_TIMEOUT,
                () -> !member.get("/version").body().contains("not_decided"));
        return member;
    }

    private Result etcdctl(String endpoint, Line line) throws Exception {
        var program = List.of(ReferencePrograms.path("etcd-3.3", "etcdctl").toString());
        return new CommandLines(endpoint, scope.directory()).runProcess(program, V2_ENVIRONMENT, line);
    }

    private Result ceteractl(String endpoint, Line line) {
        return new CommandLines(endpoint, scope.directory()).ceteractl(V2_ENVIRONMENT, line);
    }

    private String memberId(Member member) throws Exception {
        return etcdctl(member.endpoint(), Line.of("member list")).out().replaceFirst("(?s):.*", "");
    }

    private static Line withMemberId(Line line, String id) {
        return new Line("--timeout=1m --total-timeout=1m " + line.args().replace(" #", " " + id), line.input());
    }

    private static Result normalized(Result result) {
        return new Result(result.code(), normalized(result.out()), normalized(result.err()));
    }

    /// Masks IDs, free ports and times. Help pages have their own wording, and one of etcdctl's errors lacks its line
    /// feed.
    private static String normalized(String text) {
        var masked = text.replaceFirst("(?s)(Incorrect Usage|Cannot use two forms[^\n]*\n\nNAME).*", "HELP")
                .replaceAll("\\b[0-9a-f]{10,16}\\b", "ID")
                .replaceAll(":[0-9]{4,5}\\b", ":PORT")
                .replaceAll("20[0-9-]+T[0-9:.]+Z", "TIME")
                .replaceAll("(\"ttl\":|TTL: )4[0-9][0-9]", "$1500")
                .replaceAll("name=(first|second)", "name=NAME");
        if (masked.contains("ETCD_INITIAL_CLUSTER=")) {
            // Members are listed by ID.
            masked = masked.replaceAll("(first|second|other)=http://127.0.0.1:[123]", "URL");
        }
        return masked.endsWith("no such file or directory") ? masked + "\n" : masked;
    }

    private void compare(Line line, Result actual, Result expected) {
        softly.assertThat(normalized(actual)).as(line.args()).isEqualTo(normalized(expected));
    }

    @Test
    void v2CommandsMatchEtcdctlOutputAndExitCodes() throws Exception {
        var lines = new ArrayList<Line>();
        for (var format : List.of("simple", "extended", "json")) {
            KEY_COMMANDS
                    .lines()
                    .forEach(arguments -> lines.add(Line.of("-o " + format + " " + arguments.replace("@", format))));
        }
        lines.add(new Line("set /typed", "two\nlines\n"));
        lines.addAll(Line.parseAll(OTHER_COMMANDS));
        try (var first = start("first");
                var second = start("second")) {
            var firstId = memberId(first);
            var secondId = memberId(second);
            for (var line : lines) {
                compare(
                        line,
                        ceteractl(second.endpoint(), withMemberId(line, secondId)),
                        etcdctl(first.endpoint(), withMemberId(line, firstId)));
            }
            // The added member has not started, so there is no quorum.
            for (var member : List.of(first, second)) {
                Await.await("the loss of the leader", Cluster.WAIT_TIMEOUT, () -> !member.isHealthy());
            }
            var health = Line.of("cluster-health");
            var result = ceteractl(first.endpoint(), health);
            compare(health, result, etcdctl(first.endpoint(), health));
            assertThat(result.code()).isEqualTo(5);
            first.kill();
            second.kill();
        }
        softly.assertAll();
    }

    @Test
    void v2ErrorsForAnUnreachableClusterMatchEtcdctl() throws Exception {
        String endpoint;
        try (var reserved = LoopbackPorts.reserve()) {
            endpoint = "http://127.0.0.1:" + reserved.getLocalPort();
        }
        for (var line :
                Line.parseAll("get a\nget\n--no-sync get a\n--no-sync rm a\n--no-sync user list\ncluster-health")) {
            compare(line, ceteractl(endpoint, line), etcdctl(endpoint, line));
        }
        softly.assertAll();
    }

    @Test
    void environmentVariablesSupplyEndpointsAndCertificates() throws Exception {
        var ca = new TestCa(scope.directory(), "ca");
        var certificate = ca.sign("any", TestCa.CertificateSpec.of("any", "IP:127.0.0.1", "DNS:example.test"));
        var tls = new ClusterTls(ca.file(), certificate.certificate(), certificate.key());
        try (var member = Member.create(scope.directory(), "secure", tls).start(Program.etcd("3.3"));
                var dns = new DnsServer()) {
            var environment = Map.of(
                    "ETCDCTL_API", "2",
                    "ETCDCTL_PEERS", member.endpoint(),
                    "ETCDCTL_CA_FILE", tls.caFile().toString(),
                    "ETCDCTL_CERT_FILE", tls.certificate().toString(),
                    "ETCDCTL_KEY_FILE", tls.key().toString());

            assertThat(new CommandLines("", scope.directory())
                            .ceteractl(environment, Line.of("--timeout=1m --total-timeout=1m set a 1")))
                    .isEqualTo(new Result(0, "1\n", ""));
            assertThat(ceteractl(member.endpoint(), Line.of("get a")).code()).isEqualTo(4);

            // With SRV records, the certificate must name the domain; that it names the target is not enough.
            dns.add("_etcd-client-ssl._tcp.example.test", "127.0.0.1", member.advertisedClientPort());
            dns.add("_etcd-client-ssl._tcp.other.test", "127.0.0.1", member.advertisedClientPort());
            var cli = new CommandLines("", scope.directory());
            assertThat(cli.ceteractl(environment, Line.of("-D example.test get a"))
                            .out())
                    .isEqualTo("1\n");
            assertThat(cli.ceteractl(environment, Line.of("-D other.test get a"))
                            .err())
                    .contains("not other.test");
            assertThat(cli.ceteractl(environment, Line.of("-D other.test --insecure-discovery get a"))
                            .out())
                    .isEqualTo("1\n");
            member.kill();
        }
    }
}
