package dev.cetera.node;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.cluster.Membership;
import dev.cetera.v2.V2Outcome;
import dev.cetera.v2.V2Reader;

/// The operations of a member that only the v2 API needs. They check no permissions: v2 auth is decided by the HTTP
/// front end alone. Thread-safe; no method blocks.
public interface V2Backend {
    /// Returns this member's v2 store. After [Node#linearize] it reflects every acknowledged write.
    V2Reader store();

    /// Proposes a write under a new request ID, and completes with the outcome of applying it.
    void propose(Request request, Callback<V2Outcome> callback);

    long appliedIndex();

    /// Returns the leader's member ID, or 0 if none is known.
    long leaderId();

    Membership membership();

    /// Hashes a password, given as a [dev.cetera.golang.RawText], on another thread.
    void hashPassword(String password, Callback<ByteString> callback);

    /// Checks a password, given as a [dev.cetera.golang.RawText], on another thread.
    void checkPassword(ByteString hash, String password, Callback<Boolean> callback);
}
