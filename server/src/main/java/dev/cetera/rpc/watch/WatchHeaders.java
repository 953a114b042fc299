package dev.cetera.rpc.watch;

import dev.cetera.api.etcdserverpb.ResponseHeader;

/// Encodes response headers and caches the latest, because a revision's events go to many watchers in a row. Confined
/// to the thread that drives the [WatchDispatcher].
final class WatchHeaders {
    private final WatchContext member;
    private long revision = -1;
    private long term = -1;
    private byte[] encoded = {};

    WatchHeaders(WatchContext member) {
        this.member = member;
    }

    byte[] at(long wantedRevision) {
        long currentTerm = member.term();
        if (wantedRevision != revision || currentTerm != term) {
            revision = wantedRevision;
            term = currentTerm;
            encoded = ResponseHeader.newBuilder()
                    .setClusterId(member.clusterId())
                    .setMemberId(member.memberId())
                    .setRevision(wantedRevision)
                    .setRaftTerm(currentTerm)
                    .build()
                    .toByteArray();
        }
        return encoded;
    }
}
