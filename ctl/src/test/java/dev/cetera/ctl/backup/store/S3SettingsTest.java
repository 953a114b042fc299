package dev.cetera.ctl.backup.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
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

    @Test
    void invalidProxyIsReportedWithoutItsPassword() {
        assertThatThrownBy(
                        () -> new ProxySettings(Map.of("https_proxy", "socks5://user:secret@proxy.test")).select(STORE))
                .hasMessageStartingWith("HTTPS_PROXY: expected a URL")
                .hasMessageNotContaining("secret");
    }
}
