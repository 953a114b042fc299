package dev.cetera.tracing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class OtelSettingsTest {
    @Test
    void variablesAreDecodedAndInvalidEntriesSkipped() {
        var settings = new OtelSettings(Map.of(
                "OTEL_RESOURCE_ATTRIBUTES", "k8s.pod.name=db-0, team = a%2Cb ,broken,bad=%z",
                "OTEL_EXPORTER_OTLP_HEADERS", "authorization=Basic%20a+b==,a b=1,line=a%0Ab"));

        assertThat(settings.resourceAttributes()).isEqualTo(Map.of("k8s.pod.name", "db-0", "team", "a,b"));
        assertThat(settings.headers()).isEqualTo(Map.of("authorization", "Basic a+b=="));
        var both = Map.of("OTEL_EXPORTER_OTLP_HEADERS", "a=1", "OTEL_EXPORTER_OTLP_TRACES_HEADERS", "b=2");
        assertThat(new OtelSettings(both).headers()).isEqualTo(Map.of("b", "2"));
    }

    @Test
    void anAddressIsAHostAndPort() {
        assertThat(OtelSettings.endpoint("[::1]:4317")).isEqualTo("http://[::1]:4317");
        assertThat(OtelSettings.endpoint("dns:///collector:4317")).isEqualTo("http://collector:4317");
        for (var address : List.of("unix:///run/otel.sock", "unix:otel.sock", "http://collector:4317", "")) {
            assertThatIllegalArgumentException().isThrownBy(() -> OtelSettings.endpoint(address));
        }
    }
}
