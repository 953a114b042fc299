package dev.cetera.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.config.Config;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.ReferenceCountUtil;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CorsAndHostFilterTest {
    private static final Config WITH_WHITELIST = Config.ofFlags("--host-whitelist=ok.example,::1");

    /// Returns the filter's response to a request with these headers, or an empty string if it is passed on.
    private static String send(Config config, String headers) {
        return send(config, "GET /version", headers);
    }

    private static String send(Config config, String request, String headers) {
        var channel = new EmbeddedChannel(new HttpServerCodec());
        CorsAndHostFilter.handlers(WebPolicy.forClientPort(config)).forEach(channel.pipeline()::addLast);
        channel.writeInbound(Unpooled.copiedBuffer(request + " HTTP/1.1\r\n" + headers + "\r\n", US_ASCII));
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

    @ParameterizedTest
    @CsvSource({
        ", http://evil.example, cross-site, false",
        ", null, cross-site, false",
        ", http://localhost.evil.example, cross-site, false",
        ", http://127.0.0.1.evil.example, cross-site, false",
        ", http://other.member.example, same-site, false",
        ", http://localhost:3000, cross-site, true",
        ", http://localhost/, '', true",
        ", https://[::1]:8443, cross-site, true",
        ", http://member:2379, '', true",
        ", https://front.example, same-origin, true",
        "'', http://localhost:3000, cross-site, false",
        "*, http://evil.example, cross-site, true",
        "http://app.example, http://app.example, cross-site, true",
        "http://app.example, http://localhost:3000, cross-site, false"
    })
    void aPageOfAnotherSiteNeedsItsOriginInCors(@Nullable String cors, String origin, String site, boolean isAdmitted) {
        var response = send(
                cors == null ? Config.ofFlags() : Config.ofFlags("--cors=" + cors),
                "POST /v3/kv/put",
                "Host: member:2379\r\nOrigin: " + origin + "\r\nSec-Fetch-Site: " + site + "\r\n");

        assertThat(response.lines().findFirst().orElse("")).isEqualTo(isAdmitted ? "" : "HTTP/1.1 403 Forbidden");
    }

    @ParameterizedTest
    @CsvSource({
        "--name=m, page.example:2379, false",
        "--name=m, localhost.page.example, false",
        "--name=m, 127.0.0.1.page.example, false",
        "--name=m, page.example., false",
        "--name=m, localhost:2379, true",
        "--name=m, etcd:2379, true",
        "--name=m, 192.0.2.7:2379, true",
        "--name=m, [::ffff:192.0.2.7]:2379, true",
        "--advertise-client-urls=http://Etcd.Example:2379, etcd.example:80, true",
        "--advertise-client-urls=http://etcd.example:2379, page.example, false",
        "--host-whitelist=page.example, page.example, true",
        "--host-whitelist=*, page.example, true",
        "--host-whitelist=, page.example, true",
        "--cors=*, page.example, true",
        "--cors=http://page.example, page.example, true",
        "--cors=http://app.example, page.example, false"
    })
    void aBrowserMayUseNoNameThatASiteCouldOwn(String flag, String host, boolean isAdmitted) {
        var response =
                send(Config.ofFlags(flag), "POST /v3/kv/put", "Host: " + host + "\r\nOrigin: http://" + host + "\r\n");

        assertThat(response.lines().findFirst().orElse(""))
                .isEqualTo(isAdmitted ? "" : "HTTP/1.1 421 Misdirected Request");
    }

    @Test
    void theFlagsRefuseNoProgramAtOtherPortsAndAdmitNoPageAtThePeerPort() {
        var program = new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, "/members");
        program.headers().set("Host", "other.example");
        assertThat(WebPolicy.forMetricsPort(WITH_WHITELIST).refusal(program, false))
                .isNull();
        assertThat(WebPolicy.forPeerPort(WITH_WHITELIST).refusal(program, false))
                .isNull();

        program.headers().set("User-Agent", "Mozilla/5.0");
        var peerPort = WebPolicy.forPeerPort(Config.ofFlags("--cors=*", "--host-whitelist=*"));
        assertThat(peerPort.refusal(program, false)).isNotNull();
        assertThat(peerPort.refusal(program, true)).as("with TLS").isNull();
    }

    @Test
    void emptyOrWildcardWhitelistAllowsAnyHost() {
        assertThat(send(Config.ofFlags("--host-whitelist="), "Host: evil.example\r\n"))
                .isEmpty();
        assertThat(send(Config.ofFlags(), "Host: evil.example\r\n")).isEmpty();
    }
}
