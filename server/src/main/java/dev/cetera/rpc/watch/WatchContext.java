package dev.cetera.rpc.watch;

import dev.cetera.api.Refusal;
import dev.cetera.node.Callback;
import dev.cetera.node.Caller;
import dev.cetera.node.Node;
import dev.cetera.version.Version;
import org.jspecify.annotations.Nullable;

/// The member state that watches depend on. Thread-safe; the methods only read memory.
public interface WatchContext {
    /// For response headers.
    long clusterId();

    /// For response headers.
    long memberId();

    /// The raft term, for response headers.
    long term();

    /// Whether some member is known to lead.
    boolean hasLeader();

    /// Finds out whom a token was given to; refused when it is not good.
    void identify(String token, Callback<Caller> callback);

    /// The presented release.
    Version release();

    /// Why a caller may not watch a range, written as in a request; null if it may.
    @Nullable
    Refusal refusesWatch(Caller caller, byte[] key, byte[] rangeEnd);

    /// Another number whenever callers may have other rights than before.
    long rightsMoment();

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
            public void identify(String token, Callback<Caller> callback) {
                node.identify(token, callback);
            }

            @Override
            public Version release() {
                return node.release();
            }

            @Override
            public @Nullable Refusal refusesWatch(Caller caller, byte[] key, byte[] rangeEnd) {
                return node.as(caller).mayWatch(key, rangeEnd);
            }

            @Override
            public long rightsMoment() {
                return node.asksWho() ? node.authRevision() : 0;
            }
        };
    }
}
