package dev.cetera.lab.sim;

import dev.cetera.token.TokenProvider;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Checks a member's token provider against a reference model. A token is valid for its user from the entry that
/// registers it until an entry invalidates it or it has been idle for its TTL. Confined to the simulation thread.
final class CheckedTokenProvider implements TokenProvider {
    /// @param deadlineNanos by the member's clock
    private record Session(String user, long deadlineNanos) {}

    private final String member;
    private final TokenProvider tokenProvider;
    private final long ttlNanos;
    private final LongSupplier nanos;
    private final Map<String, Session> twin = new TreeMap<>();

    /// Looked for and not there. None of them may come to be known later: its user was turned away, and need only
    /// have waited.
    private final Set<String> missed = new TreeSet<>();

    private boolean enabled;

    /// @param ttlNanos how long a token lives unused
    /// @param nanos    the member's clock
    CheckedTokenProvider(String member, TokenProvider tokenProvider, long ttlNanos, LongSupplier nanos) {
        this.member = member;
        this.tokenProvider = tokenProvider;
        this.ttlNanos = ttlNanos;
        this.nanos = nanos;
    }

    private Session used(String user) {
        return new Session(user, nanos.getAsLong() + ttlNanos);
    }

    @Override
    public long knownFrom(String token) {
        return tokenProvider.knownFrom(token);
    }

    @Override
    public boolean mayNeedNextEntry(String token) {
        return tokenProvider.mayNeedNextEntry(token);
    }

    @Override
    public @Nullable Claim read(String token) {
        var claim = tokenProvider.read(token);
        var session = twin.computeIfPresent(token, (_, before) -> used(before.user()));
        var user = claim == null ? "nobody" : claim.user();
        var expected = session == null ? "nobody" : session.user();
        if (session == null) {
            missed.add(token);
        }
        ReferenceLog.check(
                user.equals(expected),
                () -> member + " takes the token " + token + " for that of " + user + ", not of " + expected);
        return claim;
    }

    @Override
    public @Nullable NewToken issue(String user, long revision) {
        return tokenProvider.issue(user, revision);
    }

    @Override
    public void sweep() {
        tokenProvider.sweep();
        long now = nanos.getAsLong();
        var unused = twin.entrySet().stream()
                .filter(one -> now - one.getValue().deadlineNanos() > 0)
                .map(Map.Entry::getKey)
                .toList();
        for (var token : unused) {
            twin.remove(token);
            ReferenceLog.check(
                    tokenProvider.read(token) == null, () -> member + " takes a token that nobody has used for long");
        }
    }

    // ---- what the log says of them ----

    @Override
    public void enabled() {
        tokenProvider.enabled();
        enabled = true;
    }

    @Override
    public void disabled() {
        tokenProvider.disabled();
        enabled = false;
        twin.clear();
    }

    @Override
    public void opened(String token, String user) {
        ReferenceLog.check(
                !missed.contains(token), () -> member + " has looked for the token " + token + " before it knew of it");
        tokenProvider.opened(token, user);
        if (enabled) {
            twin.put(token, used(user));
        }
    }

    @Override
    public void ended(String user) {
        tokenProvider.ended(user);
        twin.values().removeIf(session -> session.user().equals(user));
    }

    @Override
    public void restart(boolean nowEnabled) {
        tokenProvider.restart(nowEnabled);
        enabled = nowEnabled;
        twin.clear();
    }
}
