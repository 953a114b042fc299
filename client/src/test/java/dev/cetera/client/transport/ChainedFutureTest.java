package dev.cetera.client.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

/// Cancellation of a result that takes several requests.
class ChainedFutureTest {
    @Test
    void earlyCompletionCancelsInFlightRequestFirst() {
        var future = new ChainedFuture<String>();
        var request = new CompletableFuture<String>();
        future.then(request, response -> {});
        var canceled = future.handle((response, failure) -> request.isCancelled());
        future.completeExceptionally(new TimeoutException());
        assertThat(canceled).isCompletedWithValue(true);
    }

    @Test
    void requestChainedAfterCancellationIsCanceled() {
        var future = new ChainedFuture<String>();
        future.cancel(true);
        var request = new CompletableFuture<String>();
        future.then(request, response -> {});
        assertThat(request).isCancelled();
    }
}
