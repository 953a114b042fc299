package dev.cetera.rpc.call;

import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.node.Node;

/// Builds response headers, which identify the responding member and the revision. Thread-safe.
public record ResponseHeaders(Node node) {
    /// Creates a header.
    ///
    /// @param revision of the operation; 0 stands for the store's current one
    public ResponseHeader at(long revision) {
        return ResponseHeader.newBuilder()
                .setClusterId(node.clusterId())
                .setMemberId(node.memberId())
                .setRaftTerm(node.term())
                .setRevision(revision != 0 ? revision : node.revision())
                .build();
    }

    public ResponseHeader complete(ResponseHeader partial) {
        return at(partial.getRevision());
    }

    /// A header that tells no revision: membership has none.
    public ResponseHeader withoutRevision() {
        return ResponseHeader.newBuilder()
                .setClusterId(node.clusterId())
                .setMemberId(node.memberId())
                .setRaftTerm(node.term())
                .build();
    }
}
