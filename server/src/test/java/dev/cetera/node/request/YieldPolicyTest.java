package dev.cetera.node.request;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class YieldPolicyTest {
    private final AtomicLong requests = new AtomicLong(7);
    private final YieldPolicy policy = new YieldPolicy(requests::get);

    @Test
    void largeResponseYieldsOnlyAfterAnotherRequest() {
        var shouldYield = policy.forResponse(YieldPolicy.MAX_EXEMPT_BYTES + 1);
        assertThat(shouldYield.getAsBoolean()).isFalse();
        requests.incrementAndGet();
        assertThat(shouldYield.getAsBoolean()).isTrue();
    }

    @Test
    void smallResponseNeverYields() {
        var shouldYield = policy.forResponse(YieldPolicy.MAX_EXEMPT_BYTES);
        requests.incrementAndGet();
        assertThat(shouldYield.getAsBoolean()).isFalse();
    }
}
