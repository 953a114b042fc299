package dev.cetera.token;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.token.TokenProvider.Claim;
import java.util.Random;
import org.junit.jupiter.api.Test;

class SimpleTokenProviderTest {
    private static final Claim ALICE = new Claim("alice", TokenProvider.ANY_REVISION);

    private long now = Long.MAX_VALUE - 5;
    private final SimpleTokenProvider tokens = new SimpleTokenProvider(SECONDS.toNanos(300), () -> now, new Random(1));

    private void advanceAndSweep(long seconds) {
        now += SECONDS.toNanos(seconds);
        tokens.sweep();
    }

    @Test
    void replicatedTokenPrefixHasSixteenRandomLetters() {
        var newToken = tokens.issue("alice", 3);
        assertThat(newToken.replicatedPart()).matches("[a-zA-Z]{16}");
        assertThat(newToken.signedToken()).isEmpty();
        assertThat(tokens.issue("alice", 3)).isNotEqualTo(newToken);
    }

    @Test
    void tokenSuffixIsTheRaftIndexOfItsEntry() {
        assertThat(tokens.requiredIndex("letters.17")).isEqualTo(17);
        for (var malformedToken :
                new String[] {"", "letters", "letters.", "a.b", "a.1.2", "a.-1", "a.99999999999999999999", "."}) {
            assertThat(tokens.requiredIndex(malformedToken)).as(malformedToken).isNegative();
        }
    }

    @Test
    void beyondTheMemoryLimitTheLeastRecentlyUsedTokensExpire() {
        var limited = new SimpleTokenProvider(SECONDS.toNanos(300), () -> now, new Random(1), 20_000);
        limited.onAuthEnabled();
        limited.onTokenIssued("busy.0", "alice");
        for (int i = 1; i <= 1000; i++) {
            now++;
            limited.onTokenIssued("t." + i, "alice");
            assertThat(limited.verify("busy.0")).isEqualTo(ALICE);
        }
        assertThat(limited.verify("t.850")).isNull();
        assertThat(limited.verify("t.950")).isEqualTo(ALICE);
        assertThat(limited.verify("t.1000")).isEqualTo(ALICE);
    }

    @Test
    void eachUseResetsTheTokensTtl() {
        tokens.onAuthEnabled();
        tokens.onTokenIssued("t.1", "alice");
        for (int i = 0; i < 5; i++) {
            advanceAndSweep(299);
            assertThat(tokens.verify("t.1")).isEqualTo(ALICE);
        }
        advanceAndSweep(301);
        assertThat(tokens.verify("t.1")).isNull();
    }

    @Test
    void invalidatingAUserRemovesOnlyThatUsersTokens() {
        tokens.onAuthEnabled();
        tokens.onTokenIssued("t.1", "alice");
        tokens.onTokenIssued("u.2", "bob");
        tokens.invalidateUser("alice");
        assertThat(tokens.verify("t.1")).isNull();
        assertThat(tokens.verify("u.2")).isNotNull();
    }

    @Test
    void tokenWithSuffixOneBelowItsRaftIndexIsAccepted() {
        tokens.onAuthEnabled();
        assertThat(tokens.mayNeedNextEntry("t.9")).isTrue();
        tokens.onTokenIssued("t.10", "alice");
        assertThat(tokens.mayNeedNextEntry("t.9")).isFalse();
        assertThat(tokens.verify("t.9")).isEqualTo(tokens.verify("t.10")).isNotNull();
        assertThat(tokens.verify("t.8")).isNull();
        assertThat(tokens.verify("t.11")).isNull();
    }

    @Test
    void tokensExistOnlyWhileAuthIsEnabled() {
        tokens.onTokenIssued("t.1", "alice");
        assertThat(tokens.verify("t.1")).isNull();
        tokens.onAuthEnabled();
        tokens.onTokenIssued("t.1", "alice");
        tokens.onAuthDisabled();
        assertThat(tokens.verify("t.1")).isNull();
        tokens.reset(true);
        tokens.onTokenIssued("t.2", "alice");
        assertThat(tokens.verify("t.2")).isEqualTo(ALICE);
        tokens.reset(true);
        assertThat(tokens.verify("t.2")).isNull();
    }
}
