package dev.cetera.lab.sim.reference;

import dev.cetera.token.TokenProvider;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Checks a member's token provider against a reference model. A token is valid for its user from the entry that
/// registers it until an entry invalidates it or it has been idle for its TTL. Confined to the simulation thread.
public final class CheckedTokenProvider implements TokenProvider {
    /// A valid token in the model.
    ///
    /// @param deadlineNanos the expiry time, on the member's clock
    private record Session(String user, long deadlineNanos) {}

    private final String member;
    private final TokenProvider tokenProvider;
    private final long ttlNanos;
    private final LongSupplier nanoClock;
    private final Map<String, Session> model = new TreeMap<>();

    /// Tokens that were looked up and not found. None may be registered later: the member should have waited for
    /// its entry instead of rejecting the user.
    private final Set<String> missedTokens = new TreeSet<>();

    private boolean enabled;

    /// Wraps a token provider.
    ///
    /// @param ttlNanos the idle time after which a token expires
    /// @param nanoClock the member's clock
    public CheckedTokenProvider(String member, TokenProvider tokenProvider, long ttlNanos, LongSupplier nanoClock) {
        this.member = member;
        this.tokenProvider = tokenProvider;
        this.ttlNanos = ttlNanos;
        this.nanoClock = nanoClock;
    }

    private Session refreshedSession(String user) {
        return new Session(user, nanoClock.getAsLong() + ttlNanos);
    }

    @Override
    public long requiredIndex(String token) {
        return tokenProvider.requiredIndex(token);
    }

    @Override
    public boolean mayNeedNextEntry(String token) {
        return tokenProvider.mayNeedNextEntry(token);
    }

    @Override
    public @Nullable Claim verify(String token) {
        var claim = tokenProvider.verify(token);
        var session = model.computeIfPresent(token, (_, previous) -> refreshedSession(previous.user()));
        var user = claim == null ? "nobody" : claim.user();
        var expected = session == null ? "nobody" : session.user();
        if (session == null) {
            missedTokens.add(token);
        }
        ReferenceLog.check(
                user.equals(expected),
                () -> member + " maps the token " + token + " to user " + user + ", expected " + expected);
        return claim;
    }

    @Override
    public @Nullable NewToken issue(String user, long revision) {
        return tokenProvider.issue(user, revision);
    }

    @Override
    public void sweep() {
        tokenProvider.sweep();
        long now = nanoClock.getAsLong();
        var expiredTokens = model.entrySet().stream()
                .filter(entry -> now - entry.getValue().deadlineNanos() > 0)
                .map(Map.Entry::getKey)
                .toList();
        for (var token : expiredTokens) {
            model.remove(token);
            ReferenceLog.check(tokenProvider.verify(token) == null, () -> member + " accepts a token that has expired");
        }
    }

    // Updates from applied entries

    @Override
    public void onAuthEnabled() {
        tokenProvider.onAuthEnabled();
        enabled = true;
    }

    @Override
    public void onAuthDisabled() {
        tokenProvider.onAuthDisabled();
        enabled = false;
        model.clear();
    }

    @Override
    public void onTokenIssued(String token, String user) {
        ReferenceLog.check(
                !missedTokens.contains(token),
                () -> member + " looked up the token " + token + " before registering it");
        tokenProvider.onTokenIssued(token, user);
        if (enabled) {
            model.put(token, refreshedSession(user));
        }
    }

    @Override
    public void invalidateUser(String user) {
        tokenProvider.invalidateUser(user);
        model.values().removeIf(session -> session.user().equals(user));
    }

    @Override
    public void reset(boolean nowEnabled) {
        tokenProvider.reset(nowEnabled);
        enabled = nowEnabled;
        model.clear();
    }
}
