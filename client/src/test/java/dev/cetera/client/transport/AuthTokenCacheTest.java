package dev.cetera.client.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import org.junit.jupiter.api.Test;

/// Callers that wait for the same authentication.
class AuthTokenCacheTest {
    @Test
    void blockingDependentOfFailedLoginDelaysNoOtherWaiter() {
        var login = new CompletableFuture<String>();
        var tokens = new AuthTokenCache(() -> login, task -> new Thread(task).start());
        var barrier = new Phaser(2);
        var firstWaiter = tokens.getToken(null).handle((token, failure) -> barrier.arriveAndAwaitAdvance());
        var secondWaiter = tokens.getToken(null).handle((token, failure) -> barrier.arriveAndAwaitAdvance());
        var unused = CompletableFuture.runAsync(
                () -> login.completeExceptionally(new IllegalStateException("injected by the test")));
        assertThat(CompletableFuture.allOf(firstWaiter, secondWaiter)).succeedsWithin(Duration.ofSeconds(30));
    }
}
