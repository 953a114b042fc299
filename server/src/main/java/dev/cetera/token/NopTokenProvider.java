package dev.cetera.token;

import org.jspecify.annotations.Nullable;

/// Issues no tokens, so users can authenticate only with client certificates. Immutable.
final class NopTokenProvider implements TokenProvider {
    @Override
    public long requiredIndex(String token) {
        return -1;
    }

    @Override
    public @Nullable Claim verify(String token) {
        return null;
    }

    @Override
    public @Nullable NewToken issue(String user, long revision) {
        return null;
    }

    @Override
    public void sweep() {}

    @Override
    public void onAuthEnabled() {}

    @Override
    public void onAuthDisabled() {}

    @Override
    public void onTokenIssued(String token, String user) {}

    @Override
    public void invalidateUser(String user) {}

    @Override
    public void reset(boolean enabled) {}
}
