package dev.cetera.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.config.Config;
import dev.cetera.testkit.DnsServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class SrvDiscoveryTest {
    private static final String PLAIN = "_etcd-server._tcp.example.test";
    private static final String SECURE = "_etcd-server-ssl._tcp.example.test";
    private static final Map<String, String> HOSTS =
            Map.of("A.example.test", "127.0.0.11", "b.example.test", "127.0.0.12", "127.0.0.12", "127.0.0.12");

    @AutoClose
    private final DnsServer dns = new DnsServer();

    SrvDiscoveryTest() throws IOException {}

    private static Config config(String... flags) {
        var all = new ArrayList<>(List.of(
                "--name=b", "--discovery-srv=example.test", "--initial-advertise-peer-urls=http://127.0.0.12:2380"));
        all.addAll(List.of(flags));
        return Config.ofFlags(all.toArray(String[]::new));
    }

    private static SrvDiscovery discovery(String... flags) {
        return new SrvDiscovery(config(flags), host -> {
            var address = HOSTS.get(host);
            if (address == null) {
                throw new UnknownHostException(host);
            }
            return InetAddress.ofLiteral(address);
        });
    }

    @Test
    void ownRecordGetsTheNameAndOthersGetNumbers() throws IOException {
        dns.add(SECURE, "A.example.test", 2380);
        dns.add(PLAIN, "b.example.test", 2380);
        dns.add(PLAIN, "gone.example.test", 2380);
        dns.add(PLAIN, "b.example.test", 2381);

        assertThat(discovery().join())
                .isEqualTo("0=https://A.example.test:2380,b=http://b.example.test:2380,1=http://b.example.test:2381");
        assertThat(discovery("--name=0").join())
                .isEqualTo("1=https://A.example.test:2380,0=http://b.example.test:2380,2=http://b.example.test:2381");
    }

    @Test
    void suffixSelectsTheServiceAndOneLookupMayFail() throws IOException {
        dns.add(PLAIN, "A.example.test", 2380);
        dns.add("_etcd-server-x._tcp.example.test", "b.example.test", 2380);
        dns.fail("_etcd-server-ssl-x._tcp.example.test");

        assertThat(discovery("--discovery-srv-name=x").join()).isEqualTo("b=http://b.example.test:2380");
    }

    @Test
    void aMemberNeedsARecordWithItsScheme() throws IOException {
        assertThatThrownBy(discovery()::join).hasMessageStartingWith("error querying DNS SRV records");
        dns.add(PLAIN, "A.example.test", 2380);
        dns.add(SECURE, "b.example.test", 2380);

        assertThatThrownBy(discovery()::join).hasMessage("cannot find local etcd member \"b\" in SRV records");
        assertThat(discovery().observe()).isEqualTo("0=http://A.example.test:2380");
    }

    @Test
    void peersMustNameTheDomainUnlessACaIsGiven() {
        assertThat(Discovery.peerServerName(config())).isEqualTo("example.test");
        assertThat(Discovery.peerServerName(config("--peer-trusted-ca-file=ca.pem")))
                .isEmpty();
        assertThat(Discovery.peerServerName(Config.ofFlags())).isEmpty();
    }
}
