package dev.cetera.rpc.watch;

import dev.cetera.api.etcdserverpb.ResponseHeader;

/// Encodes response headers and caches the latest, because a revision's events go to many watchers in a row. Confined
/// to the thread that drives the [WatchDispatcher].
final class WatchHeaders {
    private final WatchContext context;
    private long revision = -1;
    private long term = -1;
    private byte[] encoded = {};

    WatchHeaders(WatchContext context) {
        this.context = context;
    }

    byte[] atRevision(long headerRevision) {
        long currentTerm = context.term();
        if (headerRevision != revision || currentTerm != term) {
            revision = headerRevision;
            term = currentTerm;
            encoded = ResponseHeader.newBuilder()
                    .setClusterId(context.clusterId())
                    .setMemberId(context.memberId())
                    .setRevision(headerRevision)
                    .setRaftTerm(currentTerm)
                    .build()
                    .toByteArray();
        }
        return encoded;
    }
}
