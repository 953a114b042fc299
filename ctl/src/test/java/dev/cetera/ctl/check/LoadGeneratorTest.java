package dev.cetera.ctl.check;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class LoadGeneratorTest {
    private final Set<ByteString> writtenKeys = ConcurrentHashMap.newKeySet();
    private final LatencySamples latencySamples = new LatencySamples();
    private final ByteString prefix = ByteString.copyFromUtf8("/p/");

    @Test
    void writesTheRequestedNumberOfDistinctKeysUnderThePrefix() throws InterruptedException {
        var callbacks = new AtomicInteger();
        new LoadGenerator(7, prefix, 16, latencySamples, writtenKeys::add)
                .runUnthrottled(1_000, callbacks::incrementAndGet);
        assertThat(writtenKeys).hasSize(1_000).allMatch(key -> key.startsWith(prefix) && key.size() == 3 + 16);
        assertThat(callbacks).hasValue(1_000);
        assertThat(latencySamples.summary(1_000_000_000L).perSecond()).isEqualTo(1_000);
    }

    @Test
    void rateLimitedRunWritesRateTimesDurationKeys() throws InterruptedException {
        new LoadGenerator(3, prefix, 16, latencySamples, writtenKeys::add)
                .runAtRate(new RateLimiter(1_000, Integer.MAX_VALUE, System.nanoTime(), 50_000_000));
        assertThat(writtenKeys).hasSize(50);
    }

    @Test
    void failedWritesAreCountedByReasonAndDoNotStopTheRun() throws InterruptedException {
        new LoadGenerator(2, prefix, 16, latencySamples, _ -> {
                    throw new IllegalStateException("no space");
                })
                .runUnthrottled(10, () -> {});
        assertThat(latencySamples.summary(1).errors()).containsEntry("no space", 10);
    }
}
