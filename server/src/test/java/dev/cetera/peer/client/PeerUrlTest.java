package dev.cetera.peer.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PeerUrlTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            http://127.0.0.1:2380   | http://127.0.0.1:2380
            HTTP://Host-1:2380      | http://Host-1:2380
            https://[::1]:2380      | https://[::1]:2380
            http://[fe80::1%25br-x]:1 | http://[fe80::1%25br-x]:1
            http://[fe80::1%2525]:1 | http://[fe80::1%2525]:1
            ' http://a:1 '          | http://a:1
            127.0.0.1:2380          |
            http://127.0.0.1        |
            http://:2380            | http://:2380
            http://a:0002380        | http://a:2380
            http://a:0              |
            http://a:65536          |
            http://a:1/             |
            http://a:1?b            |
            http://a b:1            |
            unix://a:1              | unix://a:1
            ftp://a:1               |
            """)
    void parsesValidPeerUrlsAndRejectsOthers(String text, String expected) {
        var parsed = PeerUrl.parse(text);
        assertThat(parsed == null ? null : parsed.toString()).isEqualTo(expected);
    }
}
