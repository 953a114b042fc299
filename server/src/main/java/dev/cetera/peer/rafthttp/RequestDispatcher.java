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
            return responder.refuse(503, "the member is not serving");
        }
        return switch (path) {
            case RequestFactory.PROBING_PATH -> probing(peerContext);
            case RequestFactory.POST_PATH,
                    RequestFactory.SNAPSHOT_PATH,
                    RequestFactory.OFFSET_PATH,
                    RequestFactory.PARTS_PATH -> post(request, path, peerContext);
            default -> stream(request, path, peerContext);
        };
    }

    private Exchange probing(PeerContext peerContext) {
        long nanos = peerContext.time().unixNanos();
        var now = Instant.ofEpochSecond(nanos / 1_000_000_000, nanos % 1_000_000_000);
        return responder.json("{\"OK\":true,\"Now\":\"" + DateTimeFormatter.ISO_INSTANT.format(now) + "\"}\n");
    }

    private Exchange post(HttpRequest request, String path, PeerContext peerContext) {
        if (!request.method().equals(HttpMethod.POST)) {
            return responder.refuse(405, "Method Not Allowed", "POST");
        }
        responder.setClusterId(peerContext.inbound().clusterId());
        switch (context.check(request.headers(), peerContext)) {
            case Check.Garbage _ -> {
                return closeConnection();
            }
            case Check.Refused(String why) -> {
                return responder.refuse(412, why);
            }
            case Check.Passed _ -> context.recordSender(request.headers());
        }
        responder.sendContinue();
        return switch (path) {
            case RequestFactory.POST_PATH -> new MessageExchange(context, peerContext, responder, request);
            case RequestFactory.SNAPSHOT_PATH ->
                new SnapshotExchange(context, peerContext, responder, peerContext.inbound()::receiveSnapshot, 0);
            default -> resumable(request, path, peerContext);
        };
    }

    private Exchange resumable(HttpRequest request, String path, PeerContext peerContext) {
        var manifest = TransferManifest.parse(request.headers().get(RequestFactory.TRANSFER, ""));
        var offset = request.headers().get(RequestFactory.TRANSFER_OFFSET, "0");
        if (manifest == null || !offset.matches("[0-9]{1,18}")) {
            return responder.refuse(400, "malformed description of a snapshot transfer");
        }
        long start = Long.parseLong(offset);
        return path.equals(RequestFactory.OFFSET_PATH)
                ? new OffsetExchange(context, peerContext, responder, manifest)
                : new SnapshotExchange(
                        context,
                        peerContext,
                        responder,
                        message -> peerContext.inbound().resumeSnapshot(message, manifest, start),
                        start);
    }

    private Exchange stream(HttpRequest request, String path, PeerContext peerContext) {
        if (!request.method().equals(HttpMethod.GET)) {
            return responder.refuse(405, "Method Not Allowed", "GET");
        }
        responder.setServerVersion(peerContext.options().release().get());
        responder.setClusterId(peerContext.inbound().clusterId());
        switch (context.check(request.headers(), peerContext)) {
            case Check.Garbage _ -> {
                return closeConnection();
            }
            case Check.Refused(String why) -> {
                return responder.refuse(412, why);
            }
            case Check.Passed _ -> {}
        }
        int last = path.lastIndexOf('/');
        StreamType kind;
        switch (path.substring(0, last)) {
            case "/raft/stream/message" -> kind = StreamType.MESSAGE;
            case "/raft/stream/msgapp" -> kind = StreamType.APPEND;
            default -> {
                return responder.refuse(404, "invalid path");
            }
        }
        return attach(request, kind, path.substring(last + 1), peerContext);
    }

    private Exchange attach(HttpRequest request, StreamType kind, String name, PeerContext peerContext) {
        var from = HandlerContext.id(name);
        if (from == null) {
            peerContext.log().merged(LogLevel.ERROR, "failed to parse from " + name + " into ID");
            return responder.refuse(404, "invalid from");
        }
        var idText = Long.toHexString(from);
        if (peerContext.inbound().membership().isRemoved(from)) {
            peerContext.log().merged("rejected the stream from peer " + idText + " since it was removed");
            return responder.refuse(410, "removed member");
        }
        var peer = context.peer(from);
        context.recordSender(from, request.headers());
        if (peer == null) {
            peerContext
                    .log()
                    .merged(
                            LogLevel.ERROR,
                            "failed to find member " + idText + " in cluster "
                                    + Long.toHexString(peerContext.inbound().clusterId()));
            return responder.refuse(404, "error sender not found");
        }
        var wanted = Long.toHexString(peerContext.inbound().memberId());
        var to = request.headers().get(RequestFactory.RAFT_TO, "");
        if (!to.equals(wanted)) {
            peerContext
                    .log()
                    .merged(
                            LogLevel.ERROR,
                            "streaming request ignored (ID mismatch got " + to + " want " + wanted + ")",
                            LogEvent.of("ignored streaming request; ID mismatch")
                                    .with("local-member-id", wanted)
                                    .with("remote-peer-id-header", to));
            return responder.refuse(412, "to field mismatch");
        }
        responder.streamHead();
        var attachment = new Attachment(responder, peer, kind, peerContext);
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

        Attachment(Responder responder, Peer peer, StreamType kind, PeerContext peerContext) {
            var options = peerContext.options();
            stream = new OutgoingStream(
                    responder.ctx().channel(), kind, options.queuedBytes(), options.peerSilenceNanos() / 3);
            peer.attach(kind, stream);
        }

        @Override
        public void content(ByteBuf bytes, End end) {}

        @Override
        public void writabilityChanged() {
            stream.drain();
        }
    }
}
