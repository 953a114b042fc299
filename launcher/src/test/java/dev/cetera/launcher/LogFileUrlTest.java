package dev.cetera.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// `LogOutputsInteropTest` compares the URLs with etcd.
final class LogFileUrlTest {
    @ParameterizedTest
    @CsvSource({
        "file:///var/etcd.log, /var/etcd.log",
        "file:/var/etcd.log, /var/etcd.log",
        "FILE://localhost/a%20b+c d.log?#, /a b+c d.log",
        "file:///gr%C3%BC%C3%9Fe, /grüße"
    })
    void urlNamesItsDecodedPath(String url, String path) throws IOException {
        assertThat(LogFileUrl.toFileName(url)).isEqualTo(path);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a%20b.log", "/var/a?b#c", "file:etcd.log", "file:", "./file:///etcd.log", "other:///a"})
    void pathIsNotDecoded(String path) throws IOException {
        assertThat(LogFileUrl.toFileName(path)).isEqualTo(path);
    }

    @ParameterizedTest
    @CsvSource({
        "file://var/etcd.log, leave host empty",
        "file://localhost:1/a, leave host empty",
        "file://user@/a, leave host empty",
        "file:///a?b, a query",
        "file:///a#b, a fragment",
        "file://localhost, no path",
        "file:///a%2, invalid URL escape"
    })
    void invalidUrlIsRefused(String url, String reason) {
        assertThatThrownBy(() -> LogFileUrl.toFileName(url))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(reason);
    }
}
