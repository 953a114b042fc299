package dev.cetera.peer.rafthttp;

import dev.cetera.raft.Message;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.MessageCodec;
import dev.cetera.raftpb.MessageCodec.Decoded;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import org.jspecify.annotations.Nullable;

/// Receives one posted raft message. It buffers the whole body and responds once the member has accepted the message.
/// Confined to the connection's event loop.
final class MessageExchange implements Exchange {
    private final HandlerContext context;
    private final PeerContext peerContext;
    private final Responder responder;
    private final String sender;
    private @Nullable ByteBuf body;

    MessageExchange(HandlerContext context, PeerContext peerContext, Responder responder, HttpRequest request) {
        this.context = context;
        this.peerContext = peerContext;
        this.responder = responder;
        this.sender = String.valueOf(responder.ctx().channel().remoteAddress());
        if (HttpUtil.getContentLength(request, 0L) > peerContext.options().maxPostBytes()) {
            rejectUnreadable("http: request body too large");
        } else {
            body = responder.ctx().alloc().heapBuffer();
        }
    }

    @Override
    public void onContent(ByteBuf bytes, ContentState end) {
        var buffer = body;
        if (buffer == null) {
            return;
        }
        int length = bytes.readableBytes();
        if (end == ContentState.MALFORMED) {
            rejectUnreadable("malformed chunked encoding");
        } else if (length > peerContext.options().maxPostBytes() - buffer.readableBytes()) {
            rejectUnreadable("http: request body too large");
        } else if (!context.tryReserve(length)) {
            rejectUnreadable("too many bytes are being received concurrently");
        } else {
            buffer.writeBytes(bytes);
            if (end == ContentState.LAST) {
                handleBody(buffer);
            }
        }
    }

    private void rejectUnreadable(String reason) {
        abort();
        peerContext.log().logMerged("failed to read raft message (" + reason + ") from " + sender);
        peerContext.metrics().peers.receiveFailed(0);
        responder.rejectAndClose(400, "error reading raft message");
    }

    private void handleBody(ByteBuf buffer) {
        int size = buffer.readableBytes();
        Decoded decoded;
        try {
            decoded = MessageCodec.decode(buffer.array(), buffer.arrayOffset() + buffer.readerIndex(), size);
        } catch (MalformedException e) {
            abort();
            peerContext.log().logMerged("failed to unmarshal raft message (" + e.getMessage() + ")");
            peerContext.metrics().peers.receiveFailed(0);
            responder.reject(400, "error unmarshaling raft message");
            return;
        }
        abort();
        peerContext
                .metrics()
                .peers
                .received(decoded instanceof Decoded.RaftMessage(Message message) ? message.from() : 0, size);
        switch (peerContext.messageReceiver().receive(decoded)) {
            case ACCEPTED, IGNORED -> responder.sendNoContent();
            case REJECTED, DROPPED -> responder.rejectAndClose(500, "error processing raft message");
        }
    }

    /// Releases the buffered body.
    @Override
    public void abort() {
        if (body != null) {
            context.release(body.readableBytes());
            body.release();
            body = null;
        }
    }
}
