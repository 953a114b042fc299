package dev.cetera.token;

import dev.cetera.api.Refusal;
import dev.cetera.auth.TokenListener;
import org.jspecify.annotations.Nullable;

/// Issues and verifies one kind of auth token. Thread-safe; no method blocks for long.
public interface TokenProvider extends TokenListener {
    /// The revision of a claim that is valid at every auth revision.
    long ANY_REVISION = -1;

    /// The contents of a token.
    ///
    /// @param revision the auth revision at which the token was issued, or [#ANY_REVISION]
    record Claim(String user, long revision) {}

    /// A token that is about to be issued.
    ///
    /// @param replicatedPart the part that is replicated through the raft log, so that all members know the token;
    ///     empty if the token needs no server state
    /// @param signedToken the finished token, if it is self-contained; empty otherwise
    record NewToken(String replicatedPart, String signedToken) {}

    /// Returns the raft index that must be applied before a token can be verified.
    ///
    /// @return the index of the entry that registered the token, 0 if it needs none, or a negative value if the
    ///     token is malformed
    long requiredIndex(String token);

    /// Returns whether [#verify] may fail for a token only because the entry after [#requiredIndex] is not applied yet.
    /// etcd 3.5 and later end a simple token with the index before its entry.
    default boolean mayNeedNextEntry(String token) {
        return false;
    }

    /// Returns a token's claim, or null if the token is invalid or has expired.
    @Nullable
    Claim verify(String token);

    /// Issues a token, or returns null if this member cannot issue any. May take a few milliseconds.
    ///
    /// @param revision the auth revision at which the password was verified
    @Nullable
    NewToken issue(String user, long revision);

    /// Returns the error for a login with the correct password when [#issue] returns null.
    default Refusal issueError() {
        return Refusal.AUTH_FAILED;
    }

    /// Removes expired tokens. Called about twice a second.
    void sweep();

    /// Returns a provider that accepts and issues no tokens.
    static TokenProvider none() {
        return new NopTokenProvider();
    }
}
