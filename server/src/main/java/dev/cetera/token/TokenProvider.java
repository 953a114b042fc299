package dev.cetera.token;

import dev.cetera.api.Refusal;
import dev.cetera.auth.TokenListener;
import org.jspecify.annotations.Nullable;

/// Issues and verifies one kind of auth token. Thread-safe; no method blocks for long.
public interface TokenProvider extends TokenListener {
    /// Of a claim that is good under the rights of any moment.
    long ANY_REVISION = -1;

    /// What a token says.
    ///
    /// @param revision of the rights that it was given under, or [#ANY_REVISION]
    record Claim(String user, long revision) {}

    /// A token that is about to be issued.
    ///
    /// @param logged the part that is replicated through the raft log, so that all members know the token;
    ///     empty if the token needs no server state
    /// @param signed the finished token, if it is self-contained; empty otherwise
    record NewToken(String logged, String signed) {}

    /// What a token can tell by itself about when it may be read.
    ///
    /// @return the index of the entry that made it known, 0 when there is none, negative when it is no token
    ///         at all
    long knownFrom(String token);

    /// Whether [#read] may fail for a token only because the entry after [#knownFrom] is not applied yet. etcd 3.5 and
    /// later end a simple token with the index before its entry.
    default boolean mayNeedNextEntry(String token) {
        return false;
    }

    /// What a token says; null when it is not, or not any more, good.
    @Nullable
    Claim read(String token);

    /// Makes a token; null when this member gives none. May take some milliseconds.
    ///
    /// @param revision of the rights under which the password was found to be right
    @Nullable
    NewToken issue(String user, long revision);

    /// The error for a login with the right password when [#issue] returns null.
    default Refusal refusal() {
        return Refusal.AUTH_FAILED;
    }

    /// Ends what has not been used for too long. Called about twice a second.
    void sweep();

    /// No token is good, and none is given.
    static TokenProvider none() {
        return new NopTokenProvider();
    }
}
