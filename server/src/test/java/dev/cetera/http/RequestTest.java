package dev.cetera.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RequestTest {
    @ParameterizedTest
    @CsvSource({
        "127.0.0.1, Accept, true",
        "::1, Accept, true",
        "192.0.2.7, Accept, false",
        "192.0.2.7, X-Forwarded-For, false",
        "127.0.0.1, x-forwarded-for, false",
        "127.0.0.1, Forwarded, false",
        "127.0.0.1, Via, false",
        "127.0.0.1, X-Real-IP, false"
    })
    void onlyADirectCallerOnLoopbackIsLocal(String address, String header, boolean isLocal) {
        var headers = new DefaultHttpHeaders().add(header, "127.0.0.1");
        var remote = new InetSocketAddress(InetAddress.ofLiteral(address), 1);

        assertThat(new Request("GET", "/", "", headers, ByteString.EMPTY, remote).isLocal())
                .isEqualTo(isLocal);
    }
}
