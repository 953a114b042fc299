package dev.cetera.proxy.grpc;

import static dev.cetera.rpc.GrpcRequests.bytes;
import static dev.cetera.rpc.GrpcRequests.rangeRequest;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.proxy.grpc.call.Credentials;
import dev.cetera.proxy.grpc.call.Payload;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RangeCacheTest {
    private long clockNanos;
    private final RangeCache cache = new RangeCache(100_000, () -> clockNanos);

    private static RangeRequest range(String key, String end) {
        return rangeRequest(bytes(key), bytes(end));
    }

    private RangeCache.Entry reserve(RangeRequest request) {
        return Objects.requireNonNull(cache.reserve(Credentials.NONE, request));
    }

    private boolean isCached(RangeRequest request) {
        return cache.get(Credentials.NONE, request) != null;
    }

    @ParameterizedTest
    @CsvSource({
        "b, '', b, '', true",
        "b, '', c, '', false",
        "b, '', a, '', false",
        "b, d, c, '', true",
        "b, d, d, '', false",
        "b, d, b, '', true",
        "b, '', a, b, false",
        "b, '', a, c, true",
        "b, d, d, e, false",
        "b, d, a, e, true",
        "b, *, z, '', true",
        "b, *, a, '', false",
        "b, '', a, *, true",
        "b, d, d, *, false"
    })
    void aWriteInvalidatesExactlyTheOverlappingRanges(
            String key, String end, String writtenKey, String writtenEnd, boolean overlaps) {
        var request = range(key, end.replace('*', '\0'));
        cache.fill(reserve(request), Payload.of(new byte[1]));
        cache.invalidate(bytes(writtenKey), bytes(writtenEnd.replace('*', '\0')));
        assertThat(isCached(request)).isNotEqualTo(overlaps);
    }

    @Test
    void entryIsNotServedToOtherCredentials() {
        cache.fill(reserve(range("k", "")), Payload.of(new byte[1]));
        assertThat(cache.get(new Credentials(Map.of("token", "t")), range("k", "")))
                .isNull();
    }

    @Test
    void responseInvalidatedWhileInFlightIsNotCached() {
        var request = range("k", "");
        var stale = reserve(request);
        cache.invalidate(bytes("k"), bytes(""));
        var _ = reserve(request);
        cache.fill(stale, Payload.of(new byte[1]));
        assertThat(isCached(request)).isFalse();
    }

    @Test
    void entryAgeCountsFromWhenRequestWasSent() {
        var request = range("k", "");
        var entry = reserve(request);
        clockNanos += RangeCache.MAX_AGE.toNanos() - 1;
        cache.fill(entry, Payload.of(new byte[1]));
        assertThat(isCached(request)).isTrue();
        clockNanos++;
        assertThat(isCached(request)).isFalse();
    }

    @Test
    void entriesAndBytesAreBounded() {
        for (int i = 0; i < 3000; i++) {
            cache.fill(reserve(range("k" + i, "")), Payload.of(new byte[1]));
        }
        assertThat(cache.size()).isEqualTo(RangeCache.MAX_ENTRIES);
        for (int i = 0; i < 10; i++) {
            cache.fill(reserve(range("large" + i, "")), Payload.of(new byte[24_000]));
        }
        assertThat(cache.size()).isEqualTo(4);
    }
}
