package dev.cetera.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.endpoint.Hosts;
import java.net.InetAddress;
import java.net.UnknownHostException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The notations of an address in a listen URL. None of these tests opens a socket.
class ListenHostTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "0",
                "0.0",
                "0.0.0",
                "00.0.0.0",
                "127.1",
                "127.0.0.01",
                "127.0.0.010",
                "2130706433",
                "127.0.0.256",
                "::ffff:127.0.0.01",
                "00000::1",
                "1::2::3"
            })
    void aFormThatGoRefusesIsNoAddress(String host) {
        assertThat(Hosts.parseAddress(host)).isNull();
        assertThat(new Url("http", host, "1").isLocal()).isFalse();
        assertThatThrownBy(() -> Hosts.listenAddress(host, "1"))
                .isInstanceOf(UnknownHostException.class)
                .hasMessage("lookup " + host + ": no such host");
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "127.0.100.10", "::1", "0000:0:0:0:0:0:0:0001", "::ffff:127.0.0.1", "::1%1"})
    void aFullAddressIsAccepted(String host) throws Exception {
        assertThat(new Url("http", host, "1").isLocal()).isTrue();
        assertThat(Hosts.listenAddress(host, "1").getAddress()).isEqualTo(InetAddress.ofLiteral(host));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "0.0.0.0", "::"})
    void theUnspecifiedAddressMeansEveryAddress(String host) throws Exception {
        assertThat(Hosts.listenAddress(host, "1").getAddress().isAnyLocalAddress())
                .isTrue();
    }
}
