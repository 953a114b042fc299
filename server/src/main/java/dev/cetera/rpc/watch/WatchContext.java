package dev.cetera.rpc.watch;

import dev.cetera.api.Refusal;
import dev.cetera.node.Availability;
import dev.cetera.node.Callback;
import dev.cetera.node.Caller;
import dev.cetera.node.Node;
import dev.cetera.version.Version;
import org.jspecify.annotations.Nullable;

/// The member state that watches depend on. Thread-safe; the methods only read memory.
public interface WatchContext {
    /// Returns the cluster ID, for response headers.
    long clusterId();

    /// Returns the member ID, for response headers.
    long memberId();

    /// Returns the raft term, for response headers.
    long term();

    /// Returns whether this member knows a leader.
    boolean hasLeader();

    Availability availability();

    /// Resolves a token to its user. The callback is refused if the token is invalid.
    void identify(String token, Callback<Caller> callback);

    /// Returns the presented release.
    Version release();

    /// Returns why a caller may not watch a range, or null if it may. The range is given as in the request.
    @Nullable
    Refusal checkWatchPermission(Caller caller, byte[] key, byte[] rangeEnd);

    /// Returns a value that changes whenever permissions may have changed.
    long permissionsRevision();

    static WatchContext of(Node node) {
        return new WatchContext() {
            @Override
            public long clusterId() {
                return node.clusterId();
            }

            @Override
            public long memberId() {
                return node.memberId();
            }

            @Override
            public long term() {
                return node.term();
            }

            @Override
            public boolean hasLeader() {
                return node.hasLeader();
            }

            @Override
            public Availability availability() {
                return node.availability();
            }

            @Override
            public void identify(String token, Callback<Caller> callback) {
                node.resolveToken(token, callback);
            }

            @Override
            public Version release() {
                return node.release();
            }

            @Override
            public @Nullable Refusal checkWatchPermission(Caller caller, byte[] key, byte[] rangeEnd) {
                return node.asCaller(caller).checkWatchPermission(key, rangeEnd);
            }

            @Override
            public long permissionsRevision() {
                return node.isAuthEnabled() ? node.authRevision() : 0;
            }
        };
    }
}
