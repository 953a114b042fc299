package dev.cetera.auth;

/// Receives, entry by entry, the changes that affect client tokens. Every member receives the same calls, so all know
/// the same tokens. Called on the applier thread; must not block.
public interface TokenListener {
    /// A listener that ignores all calls.
    TokenListener NONE = new TokenListener() {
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
    };

    /// Called when authentication is enabled.
    void onAuthEnabled();

    /// Called when authentication is disabled, which invalidates all tokens.
    void onAuthDisabled();

    /// Called when a token is issued to a user.
    void onTokenIssued(String token, String user);

    /// Called when a user is deleted or its password changes, which invalidates all its tokens.
    void invalidateUser(String user);

    /// Called when the auth state is loaded from a backend or snapshot, which contains no tokens.
    void reset(boolean enabled);
}
