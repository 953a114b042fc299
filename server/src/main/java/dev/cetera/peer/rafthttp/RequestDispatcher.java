package dev.cetera.peer.rafthttp;

import dev.cetera.logs.LogEvent;
import dev.cetera.logs.LogLevel;
import dev.cetera.peer.rafthttp.HandlerContext.Check;
import dev.cetera.raftpb.TransferManifest;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import java.time.Instant;
import java.time.format.DateTimeFormatter;

/// Validates the head of a request and selects its [Exchange]. The checks run in etcd's order, because the first
/// failure determines the response. Confined to the connection's event loop.
final class RequestDispatcher {
    private final HandlerContext context;
    private final Responder responder;

    RequestDispatcher(HandlerContext context, Responder responder) {
        this.context = context;
        this.responder = responder;
    }

    Exchange begin(HttpRequest request, String path) {
        var peerContext = context.peerContext();
        if (peerContext == null) {
            return responder.reject(503, "the member is not serving");
        }
        return switch (path) {
            case RequestFactory.PROBING_PATH -> handleProbe(peerContext);
            case RequestFactory.POST_PATH,
                    RequestFactory.FENCED_PATH,
                    RequestFactory.SNAPSHOT_PATH,
                    RequestFactory.OFFSET_PATH,
                    RequestFactory.PARTS_PATH -> handlePost(request, path, peerContext);
            default -> handleStream(request, path, peerContext);
        };
    }

    private Exchange handleProbe(PeerContext peerContext) {
        long nanos = peerContext.time().unixNanos();
        var now = Instant.ofEpochSecond(nanos / 1_000_000_000, nanos % 1_000_000_000);
        return responder.sendJson("{\"OK\":true,\"Now\":\"" + DateTimeFormatter.ISO_INSTANT.format(now) + "\"}\n");
    }

    private Exchange handlePost(HttpRequest request, String path, PeerContext peerContext) {
        if (!request.method().equals(HttpMethod.POST)) {
            return responder.reject(405, "Method Not Allowed", "POST");
        }
        responder.setClusterId(peerContext.raftReceiver().clusterId());
        switch (context.check(request.headers(), peerContext)) {
            case Check.Malformed _ -> {
                return closeConnection();
            }
            case Check.Rejected(String reason) -> {
                return responder.reject(412, reason);
            }
            case Check.Passed _ -> context.recordSender(request.headers());
        }
        responder.sendContinue();
        return switch (path) {
            case RequestFactory.POST_PATH, RequestFactory.FENCED_PATH ->
                new MessageExchange(context, peerContext, responder, request);
            case RequestFactory.SNAPSHOT_PATH ->
                new SnapshotExchange(context, peerContext, responder, peerContext.raftReceiver()::receiveSnapshot, 0);
            default -> handleResumableTransfer(request, path, peerContext);
        };
    }

    private Exchange handleResumableTransfer(HttpRequest request, String path, PeerContext peerContext) {
        var manifest = TransferManifest.parse(request.headers().get(RequestFactory.TRANSFER, ""));
        var offset = request.headers().get(RequestFactory.TRANSFER_OFFSET, "0");
        if (manifest == null || !offset.matches("[0-9]{1,18}")) {
            return responder.reject(400, "malformed description of a snapshot transfer");
        }
        long start = Long.parseLong(offset);
        return path.equals(RequestFactory.OFFSET_PATH)
                ? new OffsetExchange(context, peerContext, responder, manifest)
                : new SnapshotExchange(
                        context,
                        peerContext,
                        responder,
                        message -> peerContext.raftReceiver().resumeSnapshot(message, manifest, start),
                        start);
    }

    private Exchange handleStream(HttpRequest request, String path, PeerContext peerContext) {
        if (!request.method().equals(HttpMethod.GET)) {
            return responder.reject(405, "Method Not Allowed", "GET");
        }
        responder.setServerVersion(peerContext.options().release().get());
        responder.setClusterId(peerContext.raftReceiver().clusterId());
        switch (context.check(request.headers(), peerContext)) {
            case Check.Malformed _ -> {
                return closeConnection();
            }
            case Check.Rejected(String reason) -> {
                return responder.reject(412, reason);
            }
            case Check.Passed _ -> {}
        }
        int lastSlash = path.lastIndexOf('/');
        StreamType type;
        switch (path.substring(0, lastSlash)) {
            case "/raft/stream/message" -> type = StreamType.MESSAGE;
            case "/raft/stream/msgapp" -> type = StreamType.APPEND;
            default -> {
                return responder.reject(404, "invalid path");
            }
        }
        return attach(request, type, path.substring(lastSlash + 1), peerContext);
    }

    private Exchange attach(HttpRequest request, StreamType type, String senderHex, PeerContext peerContext) {
        var senderId = HandlerContext.parseId(senderHex);
        if (senderId == null) {
            peerContext.log().logMerged(LogLevel.ERROR, "failed to parse from " + senderHex + " into ID");
            return responder.reject(404, "invalid from");
        }
        var idText = Long.toHexString(senderId);
        if (peerContext.raftReceiver().membership().isRemoved(senderId)) {
            peerContext.log().logMerged("rejected the stream from peer " + idText + " since it was removed");
            peerContext.raftReceiver().calledByRemoved(senderId);
            return responder.reject(410, "removed member");
        }
        var peer = context.peer(senderId);
        context.recordSender(senderId, request.headers());
        if (peer == null) {
            peerContext
                    .log()
                    .logMerged(
                            LogLevel.ERROR,
                            "failed to find member " + idText + " in cluster "
                                    + Long.toHexString(
                                            peerContext.raftReceiver().clusterId()));
            return responder.reject(404, "error sender not found");
        }
        var localId = Long.toHexString(peerContext.raftReceiver().memberId());
        var to = request.headers().get(RequestFactory.RAFT_TO, "");
        if (!to.equals(localId)) {
            peerContext
                    .log()
                    .logMerged(
                            LogLevel.ERROR,
                            "streaming request ignored (ID mismatch got " + to + " want " + localId + ")",
                            LogEvent.of("ignored streaming request; ID mismatch")
                                    .with("local-member-id", localId)
                                    .with("remote-peer-id-header", to));
            return responder.reject(412, "to field mismatch");
        }
        responder.writeStreamHead();
        var attachment = new Attachment(
                responder, peer, type, peerContext, request.headers().contains(RequestFactory.FAILOVER));
        responder.ctx().flush(); // flush after attaching, so the stream is usable once the peer sees the response
        return attachment;
    }

    /// Closes the connection without a response, like etcd, whose handler panics on a malformed version header.
    private Exchange closeConnection() {
        var _ = responder.ctx().close();
        return (_, _) -> {};
    }

    /// The exchange of an attached stream, on which the peer only reads.
    private static final class Attachment implements Exchange {
        private final OutgoingStream stream;

        Attachment(Responder responder, Peer peer, StreamType type, PeerContext peerContext, boolean supportsFailover) {
            var options = peerContext.options();
            stream = new OutgoingStream(
                    responder.ctx().channel(),
                    type,
                    options.maxQueuedBytes(),
                    options.peerIdleTimeoutNanos() / 3,
                    supportsFailover);
            peer.attach(type, stream);
        }

        @Override
        public void onContent(ByteBuf bytes, ContentState end) {}

        @Override
        public void writabilityChanged() {
            stream.drain();
        }
    }
}
