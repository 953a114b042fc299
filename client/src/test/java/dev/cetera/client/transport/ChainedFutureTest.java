package dev.cetera.client.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

/// Cancellation of a result that takes several requests.
class ChainedFutureTest {
    @Test
    void whoeverEndsItSoonerCancelsTheRequestUnderWay() {
        var pending = new ChainedFuture<String>();
        var request = new CompletableFuture<String>();
        pending.then(request, answer -> {});
        var canceled = pending.handle((answer, failure) -> request.isCancelled());
        pending.completeExceptionally(new TimeoutException());
        assertThat(canceled).isCompletedWithValue(true);
    }

    @Test
    void aRequestThatIsMadeWhenItIsGivenUpIsCanceledToo() {
        var pending = new ChainedFuture<String>();
        pending.cancel(true);
        var request = new CompletableFuture<String>();
        pending.then(request, answer -> {});
        assertThat(request).isCancelled();
    }
}
