package dev.cetera.peer.rafthttp;

import dev.cetera.node.spi.RaftReceiver.Resumption;
import dev.cetera.raftpb.TransferManifest;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.concurrent.RejectedExecutionException;

/// Tells a sender where its resumable transfer must begin or continue.
///
/// | Status | Meaning |
/// |---|---|
/// | 200 | The body is the offset |
/// | 204 | This member has committed the snapshot's index |
/// | 409 | The sender's term is over |
/// | 503 | Ask again later |
///
/// Members that cannot resume respond with 404. Confined to the connection's event loop, except [#lookUp].
final class OffsetExchange implements Exchange {
    private final HandlerContext context;
    private final PeerContext peerContext;
    private final Responder responder;
    private final TransferManifest manifest;

    OffsetExchange(HandlerContext context, PeerContext peerContext, Responder responder, TransferManifest manifest) {
        this.context = context;
        this.peerContext = peerContext;
        this.responder = responder;
        this.manifest = manifest;
    }

    @Override
    public void onContent(ByteBuf bytes, ContentState end) {
        if (end == ContentState.MALFORMED || bytes.isReadable()) {
            responder.rejectAndClose(400, "unexpected request body");
        } else if (end == ContentState.LAST && !context.tryAcquireDatabase()) {
            responder.reject(503, "too many concurrent snapshots");
        } else if (end == ContentState.LAST) {
            try {
                peerContext.fileExecutor().execute(this::lookUp);
            } catch (RejectedExecutionException e) {
                context.releaseDatabase();
                responder.reject(503, "the member is not serving");
            }
        }
    }

    /// Runs on a thread that may block on the disk.
    private void lookUp() {
        Runnable response;
        try {
            var resumption = peerContext.raftReceiver().resumption(manifest);
            response = () -> respond(resumption);
        } catch (IOException e) {
            response = () -> responder.reject(503, String.valueOf(e.getMessage()));
        } finally {
            context.releaseDatabase();
        }
        try {
            responder.ctx().executor().execute(response);
        } catch (RejectedExecutionException _) {
            // An event loop closes its connections when it shuts down.
        }
    }

    private void respond(Resumption resumption) {
        switch (resumption) {
            case Resumption.From(long offset) -> responder.sendJson(Long.toString(offset));
            case Resumption.Delivered() -> responder.sendNoContent();
            case Resumption.Stale() -> responder.reject(409, "the sender is no longer the leader");
        }
    }
}
