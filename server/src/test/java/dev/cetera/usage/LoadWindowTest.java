package dev.cetera.usage;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.ceterapb.ClientLoad;
import dev.cetera.api.ceterapb.PrefixLoad;
import dev.cetera.rpc.ClientConnection;
import dev.cetera.rpc.call.Client;
import java.util.Comparator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LoadWindowTest {
    private static final long SECOND = 1_000_000_000;

    private final LoadWindow window = new LoadWindow(0);

    private void add(long now, String user, String prefix, long readBytes) {
        var client = new Client(user, ClientConnection.of(null, null));
        window.addRequest(now, client, copyFromUtf8(prefix), 1, readBytes, 0);
    }

    @ParameterizedTest
    @CsvSource({
        "/registry/pods/default/web, /registry/pods/",
        "/registry/pods/, /registry/pods/",
        "/registry/health, /registry/",
        "service/main/leader/x, service/main/",
        "/key, /",
        "key, ''",
        "'', ''"
    })
    void prefixIsFirstTwoSegmentsOfKey(String key, String prefix) {
        assertThat(new Prefixes(2).of(copyFromUtf8(key)).toStringUtf8()).isEqualTo(prefix);
    }

    @Test
    void loadLeavesTheWindowAfterAMinute() {
        add(5 * SECOND, "old", "/old/", 0);
        add(35 * SECOND, "new", "/new/", 0);

        assertThat(window.report(59 * SECOND).getClientsList())
                .map(ClientLoad::getName)
                .containsExactlyInAnyOrder("old", "new");
        var later = window.report(61 * SECOND);
        assertThat(later.getClientsList()).map(ClientLoad::getName).containsExactly("new");
        assertThat(later.getWindowMillis()).isEqualTo(51_000);
        assertThat(window.report(3_600 * SECOND).getPrefixesList()).isEmpty();
    }

    @Test
    void heavyHittersAreFoundAmongManyRarePrefixes() {
        int rareCount = 100_000;
        for (int i = 0; i < rareCount; i++) {
            add(SECOND, "user" + i, "/rare" + i + "/", 10);
            if (i % 10 == 0) {
                add(SECOND, "busy", "/busy/", 0);
            }
            if (i == rareCount / 2) {
                add(SECOND, "lister", "/large/", 1_000_000);
            }
        }

        var prefixes = window.report(2 * SECOND).getPrefixesList();

        assertThat(prefixes).hasSizeLessThanOrEqualTo(Totals.MEASURE_COUNT * LoadWindow.REPORTED_ENTRIES);
        var busiest = prefixes.stream()
                .max(Comparator.comparingLong(row -> row.getLoad().getRequests()))
                .orElseThrow();
        assertThat(busiest.getPrefix().toStringUtf8()).isEqualTo("/busy/");
        assertThat(busiest.getLoad().getRequests()).isBetween(10_000 - 1_540L, 10_000L);
        assertThat(prefixes)
                .filteredOn(row -> row.getLoad().getReadBytes() > 900_000)
                .map(PrefixLoad::getPrefix)
                .containsExactly(copyFromUtf8("/large/"));
    }
}
