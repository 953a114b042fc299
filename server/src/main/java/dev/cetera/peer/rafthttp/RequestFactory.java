package dev.cetera.peer.rafthttp;

import dev.cetera.peer.client.PeerUrl;
import dev.cetera.raftpb.TransferManifest;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import java.util.List;

/// Builds the requests of the peer protocol, with the headers that identify the sender. Immutable.
record RequestFactory(long memberId, long clusterId, List<String> advertisedUrls, Version release) {
    static final String CLUSTER_ID = "X-Etcd-Cluster-Id";
    static final String SERVER_FROM = "X-Server-From";
    static final String SERVER_VERSION = "X-Server-Version";
    static final String MIN_CLUSTER_VERSION = "X-Min-Cluster-Version";
    static final String PEER_URLS = "X-Peerurls";
    static final String RAFT_TO = "X-Raft-To";

    /// Cetera's own headers: a [TransferManifest], and the offset at which the body's parts begin.
    static final String TRANSFER = "X-Cetera-Transfer";

    static final String TRANSFER_OFFSET = "X-Cetera-Transfer-Offset";

    /// Announces, in a stream request, that the sender accepts fenced proposals and health reports.
    static final String FAILOVER = "X-Cetera-Failover";

    /// Replaces [#POST_PATH] for a fenced proposal. A program that would not honour the fence responds with 404.
    static final String FENCED_PATH = "/raft/fenced";

    static final String POST_PATH = "/raft";
    static final String STREAM_PATH = "/raft/stream/";
    static final String SNAPSHOT_PATH = "/raft/snapshot";
    static final String OFFSET_PATH = "/raft/snapshot/offset";
    static final String PARTS_PATH = "/raft/snapshot/parts";
    static final String PROBING_PATH = "/raft/probing";

    FullHttpRequest stream(PeerUrl url, StreamType type, long to) {
        var path = STREAM_PATH + type.path + "/" + Long.toHexString(memberId);
        var request = new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, path, Unpooled.EMPTY_BUFFER);
        addSenderHeaders(request.headers(), url).set(RAFT_TO, Long.toHexString(to));
        return request;
    }

    FullHttpRequest post(PeerUrl url, ByteBuf body) {
        var request = new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.POST, POST_PATH, body);
        addSenderHeaders(request.headers(), url)
                .set(HttpHeaderNames.CONTENT_TYPE, "application/protobuf")
                .set(HttpHeaderNames.CONTENT_LENGTH, body.readableBytes());
        return request;
    }

    /// Returns the head of a snapshot request, whose body follows in chunks.
    HttpRequest snapshot(PeerUrl url) {
        var request = new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.POST, SNAPSHOT_PATH);
        addSenderHeaders(request.headers(), url)
                .set(HttpHeaderNames.CONTENT_TYPE, "application/octet-stream")
                .set(HttpHeaderNames.TRANSFER_ENCODING, HttpHeaderValues.CHUNKED);
        return request;
    }

    /// Like [#snapshot], for a resumable transfer.
    HttpRequest parts(PeerUrl url, TransferManifest manifest, long offset) {
        var request = snapshot(url).setUri(PARTS_PATH);
        request.headers().set(TRANSFER, manifest.text()).set(TRANSFER_OFFSET, offset);
        return request;
    }

    /// Returns the request for the offset at which a resumable transfer continues; see [OffsetExchange].
    FullHttpRequest offset(PeerUrl url, TransferManifest manifest) {
        var request = post(url, Unpooled.EMPTY_BUFFER).setUri(OFFSET_PATH);
        request.headers().set(TRANSFER, manifest.text());
        return request;
    }

    FullHttpRequest probe(PeerUrl url) {
        var request =
                new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, PROBING_PATH, Unpooled.EMPTY_BUFFER);
        request.headers().set(HttpHeaderNames.HOST, url.address());
        return request;
    }

    private HttpHeaders addSenderHeaders(HttpHeaders headers, PeerUrl url) {
        return headers.set(HttpHeaderNames.HOST, url.address())
                .set(CLUSTER_ID, Long.toHexString(clusterId))
                .set(MIN_CLUSTER_VERSION, VersionPolicy.MIN_CLUSTER.text())
                .set(PEER_URLS, String.join(",", advertisedUrls))
                .set(SERVER_FROM, Long.toHexString(memberId))
                .set(SERVER_VERSION, release.text());
    }
}
