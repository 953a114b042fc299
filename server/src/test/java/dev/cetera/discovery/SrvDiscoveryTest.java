package dev.cetera.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.config.Config;
import dev.cetera.logs.LogLines;
import dev.cetera.testkit.DnsServer;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class SrvDiscoveryTest {
    private static final String HTTP_SERVICE = "_etcd-server._tcp.example.test";
    private static final String HTTPS_SERVICE = "_etcd-server-ssl._tcp.example.test";

    private final Map<String, String> hosts = new HashMap<>(
            Map.of("A.example.test", "127.0.0.11", "b.example.test", "127.0.0.12", "127.0.0.12", "127.0.0.12"));

    @AutoClose
    private final DnsServer dns = new DnsServer();

    SrvDiscoveryTest() throws IOException {}

    private static Config config(String... flags) {
        var allFlags = new ArrayList<>(List.of(
                "--name=b", "--discovery-srv=example.test", "--initial-advertise-peer-urls=http://127.0.0.12:2380"));
        allFlags.addAll(List.of(flags));
        return Config.ofFlags(allFlags.toArray(String[]::new));
    }

    private InetAddress resolve(String host) throws UnknownHostException {
        var address = hosts.get(host);
        if (address == null) {
            throw new UnknownHostException(host);
        }
        return InetAddress.ofLiteral(address);
    }

    /// Returns a discovery that must not wait.
    private SrvDiscovery discovery(String... flags) {
        return new SrvDiscovery(config(flags), this::resolve, _ -> {
            throw new AssertionError("it waits");
        });
    }

    private void addTargets(String... names) {
        for (var name : names) {
            dns.add(HTTP_SERVICE, name + ".example.test", 2380);
        }
    }

    @Test
    void aBootstrapWaitsUntilMoreThanHalfOfTheTargetsResolve() throws IOException {
        addTargets("b", "c", "d", "e");
        var published = new ArrayDeque<>(List.of("other", "c", "d", "e"));
        var discovery = new SrvDiscovery(
                config(), this::resolve, _ -> hosts.put(published.remove() + ".example.test", "127.0.0.13"));

        try (var log = new LogLines("embed")) {
            assertThat(discovery.join())
                    .isEqualTo(
                            "b=http://b.example.test:2380,0=http://c.example.test:2380,1=http://d.example.test:2380");
            assertThat(String.join("\n", log.lines))
                    .containsOnlyOnce("only 1 of 4 SRV targets resolve; waiting")
                    .containsOnlyOnce("only 2 of 4 SRV targets resolve; waiting")
                    .containsOnlyOnce("couldn't resolve host http://e.example.test:2380");
        }
    }

    @Test
    void aMinorityOfStaleRecordsDelaysNoBootstrap() throws IOException {
        addTargets("A", "b", "gone");

        assertThat(discovery().join()).isEqualTo("0=http://A.example.test:2380,b=http://b.example.test:2380");
    }

    @Test
    void aJoiningMemberAndAProxyWaitForNoMajority() throws IOException {
        addTargets("A", "b", "gone", "lost");

        assertThat(discovery("--initial-cluster-state=existing").join())
                .isEqualTo(discovery().observe())
                .isEqualTo("0=http://A.example.test:2380,b=http://b.example.test:2380");
    }

    @Test
    void anInterruptEndsTheWait() {
        addTargets("b", "gone");
        var discovery = new SrvDiscovery(config(), this::resolve, _ -> {
            throw new InterruptedException();
        });

        assertThatThrownBy(discovery::join).isInstanceOf(InterruptedIOException.class);
        assertThat(Thread.interrupted()).isTrue();
    }

    @Test
    void ownSrvRecordGetsTheMemberNameAndOthersGetNumbers() throws IOException {
        dns.add(HTTPS_SERVICE, "A.example.test", 2380);
        dns.add(HTTP_SERVICE, "b.example.test", 2380);
        dns.add(HTTP_SERVICE, "gone.example.test", 2380);
        dns.add(HTTP_SERVICE, "b.example.test", 2381);

        assertThat(discovery().join())
                .isEqualTo("0=https://A.example.test:2380,b=http://b.example.test:2380,1=http://b.example.test:2381");
        assertThat(discovery("--name=0").join())
                .isEqualTo("1=https://A.example.test:2380,0=http://b.example.test:2380,2=http://b.example.test:2381");
    }

    @Test
    void srvNameSelectsTheServiceAndOneLookupMayFail() throws IOException {
        dns.add(HTTP_SERVICE, "A.example.test", 2380);
        dns.add("_etcd-server-x._tcp.example.test", "b.example.test", 2380);
        dns.fail("_etcd-server-ssl-x._tcp.example.test");

        assertThat(discovery("--discovery-srv-name=x").join()).isEqualTo("b=http://b.example.test:2380");
    }

    @Test
    void joinRequiresAnSrvRecordWithTheAdvertisedScheme() throws IOException {
        assertThatThrownBy(discovery()::join).hasMessageStartingWith("error querying DNS SRV records");
        dns.add(HTTP_SERVICE, "A.example.test", 2380);
        dns.add(HTTPS_SERVICE, "b.example.test", 2380);

        assertThatThrownBy(discovery()::join).hasMessage("cannot find local etcd member \"b\" in SRV records");
        assertThat(discovery().observe()).isEqualTo("0=http://A.example.test:2380");
    }

    @Test
    void peerServerNameIsTheSrvDomainUnlessACaIsSet() {
        assertThat(Discovery.peerServerName(config())).isEqualTo("example.test");
        assertThat(Discovery.peerServerName(config("--peer-trusted-ca-file=ca.pem")))
                .isEmpty();
        assertThat(Discovery.peerServerName(Config.ofFlags())).isEmpty();
    }
}
