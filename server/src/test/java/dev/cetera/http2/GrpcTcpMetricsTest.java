package dev.cetera.http2;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class GrpcTcpMetricsTest {
    @Test
    void shippedGrpcAllowsDisabling() {
        assertThat(GrpcTcpMetrics.disable()).isTrue();
    }
}
