package dev.cetera.http.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThatNoException;

import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

/// The gateway accepts the field names that popular clients send. Each has a value that is not the default, since
/// only then would a near miss be refused.
final class ClientRequestsTest {
    @ParameterizedTest(name = "{0}: {1}")
    @CsvFileSource(resources = "client-requests.txt", delimiter = '~')
    void aClientsRequestIsAccepted(String client, String path, String json) {
        var prototype = Objects.requireNonNull(Routes.lookup("/v3/" + path)).request();
        for (var dialect : Dialect.values()) {
            assertThatNoException()
                    .as(client)
                    .isThrownBy(() -> new RequestReader(dialect).read(json.getBytes(UTF_8), prototype));
        }
    }
}
