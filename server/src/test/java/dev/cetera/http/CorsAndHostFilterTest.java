package dev.cetera.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.config.Config.Web;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.util.ReferenceCountUtil;
import java.util.List;
import org.junit.jupiter.api.Test;

final class CorsAndHostFilterTest {
    private static final Web WITH_WHITELIST = new Web(List.of(), List.of("ok.example", "::1"));

    /// Returns the filter's response to a request with these headers, or an empty string if it is passed on.
    private static String send(Web web, String headers) {
        var channel = new EmbeddedChannel(new HttpServerCodec());
        CorsAndHostFilter.handlers(web).forEach(channel.pipeline()::addLast);
        channel.writeInbound(Unpooled.copiedBuffer("GET /version HTTP/1.1\r\n" + headers + "\r\n", US_ASCII));
        var out = new StringBuilder();
        for (var message = channel.<Object>readOutbound(); message != null; message = channel.readOutbound()) {
            if (message instanceof ByteBuf bytes) {
                out.append(bytes.toString(US_ASCII));
            }
            ReferenceCountUtil.release(message);
        }
        channel.finishAndReleaseAll();
        return out.toString();
    }

    @Test
    void cve20181099HostOutsideTheWhitelistIsRejected() {
        assertThat(send(WITH_WHITELIST, "Host: ok.example\r\n")).isEmpty();
        assertThat(send(WITH_WHITELIST, "Host: ok.example:2379\r\n")).isEmpty();
        assertThat(send(WITH_WHITELIST, "Host: [::1]:2379\r\n")).isEmpty();
        assertThat(send(WITH_WHITELIST, "Host: evil.example:2379\r\n"))
                .startsWith("HTTP/1.1 421 Misdirected Request\r\nContent-Type: text/plain; charset=utf-8\r\n")
                .contains("X-Content-Type-Options: nosniff\r\n")
                .endsWith("""


                        etcd received your request, but the Host header was unrecognized.

                        To fix this, choose one of the following options:
                        - Enable TLS, then any HTTPS request will be allowed.
                        - Add the hostname you want to use to the whitelist in settings.
                          - e.g. etcd --host-whitelist "evil.example"

                        This requirement has been added to help prevent "DNS Rebinding" attacks (CVE-2018-5702).

                        """.substring(1));
        assertThat(send(WITH_WHITELIST, "")).startsWith("HTTP/1.1 421 ");
    }

    @Test
    void emptyOrWildcardWhitelistAllowsAnyHost() {
        assertThat(send(new Web(List.of(), List.of()), "Host: evil.example\r\n"))
                .isEmpty();
        assertThat(send(new Web(List.of(), List.of("*")), "Host: evil.example\r\n"))
                .isEmpty();
    }
}
