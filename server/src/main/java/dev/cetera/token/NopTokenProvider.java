package dev.cetera.token;

import org.jspecify.annotations.Nullable;

/// Issues no tokens, so users can authenticate only with client certificates. Immutable.
final class NopTokenProvider implements TokenProvider {
    @Override
    public long knownFrom(String token) {
        return -1;
    }

    @Override
    public @Nullable Claim read(String token) {
        return null;
    }

    @Override
    public @Nullable NewToken issue(String user, long revision) {
        return null;
    }

    @Override
    public void sweep() {}

    @Override
    public void enabled() {}

    @Override
    public void disabled() {}

    @Override
    public void opened(String token, String user) {}

    @Override
    public void ended(String user) {}

    @Override
    public void restart(boolean enabled) {}
}
