package dev.cetera.client.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.endpoint.EndpointAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Endpoints as users write them.
class EndpointAddressTest {
    @Test
    void parsesEverySupportedScheme() {
        assertThat(EndpointAddress.parse("a:1")).isEqualTo(new EndpointAddress("a:1", false, "a", 1));
        assertThat(EndpointAddress.parse("dns:///a:1")).isEqualTo(new EndpointAddress("dns:///a:1", false, "a", 1));
        assertThat(EndpointAddress.parse("a").port()).isEqualTo(2379);
        assertThat(EndpointAddress.parse("http://a:1/").host()).isEqualTo("a");
        assertThat(EndpointAddress.parse("HTTPS://a:1").secure()).isTrue();
        assertThat(EndpointAddress.parse("unix:///tmp/x").host()).isEqualTo("/tmp/x");
        assertThat(EndpointAddress.parse("unixs://localhost:7").secure()).isTrue();
        assertThat(EndpointAddress.parse("http://[::1]:2379").host()).isEqualTo("::1");
        assertThat(EndpointAddress.parse("http://[::1]:2379").authority()).isEqualTo("[::1]:2379");
    }

    @Test
    void onlyHttpSchemeMeansCleartext() {
        assertThat(EndpointAddress.parse("http://a:1").cleartext()).isTrue();
        assertThat(EndpointAddress.parse(" HTTP://a").cleartext()).isTrue();
        for (var text : new String[] {"a:1", "dns:///a:1", "https://a:1", "unix:///tmp/x", "unixs:///tmp/x"}) {
            assertThat(EndpointAddress.parse(text).cleartext()).as(text).isFalse();
        }
    }

    @Test
    void errorQuotesTheInvalidEndpoint() {
        for (var text : new String[] {
            "ftp://a:1", "http://", ":", "a:x", "a:0", "a:70000", "unix://", "dns:///", "dns://b/a:1", ""
        }) {
            assertThatThrownBy(() -> EndpointAddress.parse(text)).hasMessageContaining("\"" + text + "\"");
        }
    }

    @Test
    void listsAreSplitExceptInsideASocketPath() {
        assertThat(EndpointAddress.split(List.of("a:1,[::1]:2, http://c", "unix:///x,y,unix:///z", "d")))
                .containsExactly("a:1", "[::1]:2", "http://c", "unix:///x,y", "unix:///z", "d");
    }

    @Test
    void parseRejectsAListOfEndpoints() {
        for (var list : List.of("a:1,b:2", "http://a:1/,http://b:2", "a:1 b:2", "a:1;b:2")) {
            assertThatThrownBy(() -> EndpointAddress.parse(list)).hasMessageContaining("do not belong in one endpoint");
        }
    }

    @Test
    void theZoneIsEscapedOnlyInUrlsAndIsNoPartOfTheAuthority() {
        var address = EndpointAddress.parse("http://[fe80::1%25br-lan]:1");
        assertThat(address.host()).isEqualTo("fe80::1%br-lan");
        assertThat(address.authority()).isEqualTo("[fe80::1]:1");
        assertThat(address.urlAuthority()).isEqualTo("[fe80::1%25br-lan]:1");
        assertThat(EndpointAddress.parse("[fe80::1%251]:1").host()).isEqualTo("fe80::1%251");
    }

    @Test
    void anEmptyHostIsLocalAndHasNoName() {
        var address = EndpointAddress.parse(":2379");
        assertThat(address.text()).isEqualTo(":2379");
        assertThat(address.authority()).isEqualTo(":2379");
        assertThat(address.urlAuthority()).isEqualTo("127.0.0.1:2379");
    }

    @Test
    void unixIsAHostOnlyBeforeAPort() {
        assertThat(EndpointAddress.parse("unix:2379")).isEqualTo(new EndpointAddress("unix:2379", false, "unix", 2379));
        assertThat(EndpointAddress.parse("unixs:a:1")).isEqualTo(new EndpointAddress("unixs:a:1", true, "a:1", -1));
    }

    @Test
    void aListNeedsOneUsableEndpoint() {
        assertThat(EndpointAddress.split(List.of("", ",a:1", " "))).containsExactly("a:1");
        var errors = new ArrayList<String>();
        assertThat(EndpointAddress.parseUsable(List.of("a:", "b:1"), errors::add))
                .containsExactly(EndpointAddress.parse("b:1"));
        assertThat(errors).singleElement().asString().contains("\"a:\"");
        assertThatThrownBy(() -> EndpointAddress.parseUsable(List.of("a:", "b:"), errors::add))
                .hasMessageContaining("\"a:\"");
    }

    @Test
    void aMalformedTlsEndpointIsNotDroppedBesideOneWithoutAScheme() {
        assertThatThrownBy(() -> EndpointAddress.parseUsable(List.of("https://a:", "b:1"), error -> {}))
                .hasMessageContaining("https://a:");
        assertThat(EndpointAddress.parseUsable(List.of("https://a:", "https://b:1"), error -> {}))
                .hasSize(1);
    }

    @Test
    void anAdvertisedUrlNeedsAHost() {
        assertThatThrownBy(() -> EndpointAddress.parseAdvertised("http://:2379"))
                .hasMessageContaining("no host");
    }
}
