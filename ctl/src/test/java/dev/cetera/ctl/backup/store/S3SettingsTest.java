package dev.cetera.ctl.backup.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.URI;
import java.util.Base64;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.profiles.ProfileFile;

/// The settings alone. No request is sent.
final class S3SettingsTest {
    private static final URI STORE = URI.create("https://s3.corp.test:9000/bucket");
    private static final ProfileFile PROFILES = ProfileFile.builder()
            .type(ProfileFile.Type.CONFIGURATION)
            .content("""
                    [default]
                    endpoint_url = http://general.test
                    services = local
                    [profile plain]
                    endpoint_url = http://general.test
                    [services local]
                    s3 =
                      endpoint_url = http://service.test
                    """)
            .build();

    @ParameterizedTest
    @CsvSource({
        "AWS_PROFILE, default, http://service.test",
        "AWS_PROFILE, plain, http://general.test",
        "AWS_ENDPOINT_URL, http://variable.test, http://variable.test",
        "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS, true, ''"
    })
    void theEndpointHasThePrecedenceOfTheAwsCli(String variable, String value, String endpoint) {
        assertThat(new S3Settings(Map.of(variable, value), PROFILES).endpoint().orElse(""))
                .isEqualTo(endpoint);
    }

    @ParameterizedTest
    @CsvSource({
        "HTTPS_PROXY, '', true",
        "https_proxy, 'orp.test,s3.corp.test:1', true",
        "HTTP_PROXY, '', false",
        "HTTPS_PROXY, .corp.test, false",
        "HTTPS_PROXY, 'other, corp.test', false",
        "HTTPS_PROXY, s3.corp.test:9000, false",
        "HTTPS_PROXY, *, false"
    })
    void proxyIsSelectedBySchemeAndNoProxy(String variable, String noProxy, boolean usesProxy) {
        var proxies = new ProxySettings(Map.of(variable, "http://user:p%40ss@proxy.test:3128", "NO_PROXY", noProxy));

        assertThat(proxies.select(STORE).toString().contains("proxy.test")).isEqualTo(usesProxy);
        assertThat(proxies.authorization(STORE).orElse("")).isEqualTo(usesProxy ? "Basic dXNlcjpwQHNz" : "");
    }

    /// The expected values are those of Python's `urlparse` and `unquote`.
    @ParameterizedTest
    @CsvSource({
        "http://user:p%40ss@proxy.test:3128, proxy.test, 3128, user:p@ss",
        "http://user:p@ss@proxy.test:3128/, proxy.test, 3128, user:p@ss",
        "http://user:p^s|s@proxy.test:3128, proxy.test, 3128, user:p^s|s",
        "corp\\user:1+1 %zz:%C3%BC%@proxy.test, proxy.test, 80, corp\\user:1+1 %zz:ü%",
        "//proxy.test:, proxy.test, 80, ''",
        "http://[::1]:3128, [::1], 3128, ''"
    })
    void proxyUrlIsReadAsByTheAwsCli(String url, String host, int port, String login) {
        var proxies = new ProxySettings(Map.of("https_proxy", url));

        assertThat(proxies.select(STORE).getFirst().address())
                .isEqualTo(InetSocketAddress.createUnresolved(host, port));
        assertThat(proxies.authorization(STORE).orElse(""))
                .isEqualTo(login.isEmpty() ? "" : "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8)));
    }

    @Test
    void anEmptyVariableInLowerCaseHidesTheOther() {
        var url = "http://proxy.test";
        assertThat(new ProxySettings(Map.of("https_proxy", "", "HTTPS_PROXY", url)).select(STORE))
                .containsExactly(Proxy.NO_PROXY);
        assertThat(new ProxySettings(Map.of("no_proxy", "", "NO_PROXY", "*", "HTTPS_PROXY", url)).select(STORE))
                .doesNotContain(Proxy.NO_PROXY);
    }

    /// A URL parser takes the text before `/`, `?` or `#` for a host and a port, which later messages would name.
    @ParameterizedTest
    @ValueSource(
            strings = {
                "socks5://user:4711@proxy.test",
                "https://proxy.test",
                "http://user:4711/x@proxy.test",
                "http://user:4711#x@proxy.test",
                "http://user:p@4711?x@proxy.test",
                "http://user:4711@",
                "http://user:471100"
            })
    void invalidProxyIsReportedWithoutItsPassword(String url) {
        assertThatThrownBy(() -> new ProxySettings(Map.of("https_proxy", url)).select(STORE))
                .hasMessageStartingWith("HTTPS_PROXY: expected a URL")
                .hasMessageNotContaining("4711")
                .hasNoCause();
    }
}
