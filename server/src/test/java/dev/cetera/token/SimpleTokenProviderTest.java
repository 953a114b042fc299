package dev.cetera.token;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.token.TokenProvider.Claim;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SimpleTokenProviderTest {
    private static final Claim ALICE = new Claim("alice", TokenProvider.ANY_REVISION);

    private long now = Long.MAX_VALUE - 5;
    private final SimpleTokenProvider tokens =
            new SimpleTokenProvider(TimeUnit.SECONDS.toNanos(300), () -> now, new Random(1));

    private void pass(long seconds) {
        now += TimeUnit.SECONDS.toNanos(seconds);
        tokens.sweep();
    }

    @Test
    void sixteenLettersGoIntoTheLog() {
        var newToken = tokens.issue("alice", 3);
        assertThat(newToken.logged()).matches("[a-zA-Z]{16}");
        assertThat(newToken.signed()).isEmpty();
        assertThat(tokens.issue("alice", 3)).isNotEqualTo(newToken);
    }

    @Test
    void aTokenTellsTheIndexOfTheEntryThatMadeItKnown() {
        assertThat(tokens.knownFrom("letters.17")).isEqualTo(17);
        for (var no : new String[] {"", "letters", "letters.", "a.b", "a.1.2", "a.-1", "a.99999999999999999999", "."}) {
            assertThat(tokens.knownFrom(no)).as(no).isNegative();
        }
    }

    @Test
    void beyondTheMemoryLimitTheLeastRecentlyUsedTokensExpire() {
        var limited = new SimpleTokenProvider(TimeUnit.SECONDS.toNanos(300), () -> now, new Random(1), 20_000);
        limited.enabled();
        limited.opened("busy.0", "alice");
        for (int i = 1; i <= 1000; i++) {
            now++;
            limited.opened("t." + i, "alice");
            assertThat(limited.read("busy.0")).isEqualTo(ALICE);
        }
        assertThat(limited.read("t.850")).isNull();
        assertThat(limited.read("t.950")).isEqualTo(ALICE);
        assertThat(limited.read("t.1000")).isEqualTo(ALICE);
    }

    @Test
    void aTokenLivesAsLongAsItIsUsed() {
        tokens.enabled();
        tokens.opened("t.1", "alice");
        for (int i = 0; i < 5; i++) {
            pass(299);
            assertThat(tokens.read("t.1")).isEqualTo(ALICE);
        }
        pass(301);
        assertThat(tokens.read("t.1")).isNull();
    }

    @Test
    void aUserOfAnotherPasswordHasNoTokensAnyMore() {
        tokens.enabled();
        tokens.opened("t.1", "alice");
        tokens.opened("u.2", "bob");
        tokens.ended("alice");
        assertThat(tokens.read("t.1")).isNull();
        assertThat(tokens.read("u.2")).isNotNull();
    }

    @Test
    void aTokenMayEndWithTheIndexBeforeItsEntry() {
        tokens.enabled();
        assertThat(tokens.mayNeedNextEntry("t.9")).isTrue();
        tokens.opened("t.10", "alice");
        assertThat(tokens.mayNeedNextEntry("t.9")).isFalse();
        assertThat(tokens.read("t.9")).isEqualTo(tokens.read("t.10")).isNotNull();
        assertThat(tokens.read("t.8")).isNull();
        assertThat(tokens.read("t.11")).isNull();
    }

    @Test
    void thereAreTokensOnlyWhileAccessControlIsOn() {
        tokens.opened("t.1", "alice");
        assertThat(tokens.read("t.1")).isNull();
        tokens.enabled();
        tokens.opened("t.1", "alice");
        tokens.disabled();
        assertThat(tokens.read("t.1")).isNull();
        tokens.restart(true);
        tokens.opened("t.2", "alice");
        assertThat(tokens.read("t.2")).isEqualTo(ALICE);
        tokens.restart(true);
        assertThat(tokens.read("t.2")).isNull();
    }
}
