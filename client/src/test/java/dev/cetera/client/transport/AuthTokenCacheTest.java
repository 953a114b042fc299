package dev.cetera.client.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import org.junit.jupiter.api.Test;

/// Callers that wait for the same authentication.
class AuthTokenCacheTest {
    @Test
    void whatOneDoesAboutALoginThatFailedHoldsUpNoOther() {
        var login = new CompletableFuture<String>();
        var tokens = new AuthTokenCache(() -> login, task -> new Thread(task).start());
        var both = new Phaser(2);
        var one = tokens.current(null).handle((token, failure) -> both.arriveAndAwaitAdvance());
        var other = tokens.current(null).handle((token, failure) -> both.arriveAndAwaitAdvance());
        var unused = CompletableFuture.runAsync(
                () -> login.completeExceptionally(new IllegalStateException("injected by the test")));
        assertThat(CompletableFuture.allOf(one, other)).succeedsWithin(Duration.ofSeconds(30));
    }
}
