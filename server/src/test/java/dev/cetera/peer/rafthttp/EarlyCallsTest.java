package dev.cetera.peer.rafthttp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.cluster.Member;
import dev.cetera.node.engine.InMemoryCluster.ManualClock;
import dev.cetera.peer.client.PeerUrl;
import dev.cetera.version.Releases;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class EarlyCallsTest {
    private static final List<String> URLS = List.of("http://peer:2380");

    private final ManualClock clock = new ManualClock();
    private final EarlyCalls calls = new EarlyCalls(clock);

    private void call(long clusterId, long to) {
        calls.add(new RequestFactory(2, clusterId, URLS, Releases.NEWEST)
                .stream(Objects.requireNonNull(PeerUrl.parseAll(URLS)).getFirst(), StreamType.MESSAGE, to)
                        .headers());
    }

    @Test
    void onlyCallsForThisMemberOfThisClusterCount() {
        calls.add(new DefaultHttpHeaders());
        call(7, 9);
        call(8, 1);
        assertThat(calls.callers(7, 1)).isEmpty();
        call(7, 1);
        call(7, 1);
        assertThat(calls.callers(7, 1)).containsExactly(Member.of(2, URLS, ""));
    }

    @Test
    void waitLastsThreeRedialsOrUntilAConnectionHasSentItsRequest() {
        calls.onListening(100_000_000);
        clock.advanceWithoutTick(299);
        assertThat(calls.isIncomplete(false)).isTrue();
        clock.advanceWithoutTick(1);
        assertThat(calls.isIncomplete(false)).isFalse();
        assertThat(calls.isIncomplete(true)).isTrue();
        clock.advanceWithoutTick(1_700);
        assertThat(calls.isIncomplete(true)).isFalse();
    }

    @Test
    void memberOnLoopbackDoesNotWait() {
        calls.onListening(0);
        assertThat(calls.isIncomplete(false)).isFalse();
    }
}
