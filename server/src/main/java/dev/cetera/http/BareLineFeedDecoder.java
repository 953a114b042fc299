package dev.cetera.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Pattern;

/// Accepts a health check whose lines end in a line feed alone, as `echo` writes them. The HTTP codec rejects those
/// lines, because a proxy in front may find other request boundaries in them.
///
/// Only a connection's first request is repaired, and only a GET or HEAD without a body. All later input is discarded
/// and the connection closes after the response, so no second request can be smuggled. Confined to the event loop.
final class BareLineFeedDecoder extends ByteToMessageDecoder {
    /// Longer request headers go to the codec unchanged.
    private static final int MAX_BYTES = 4096;

    private static final Pattern END_OF_HEADERS = Pattern.compile("\r?\n\r?\n");
    private static final Pattern BARE_LINE_FEED = Pattern.compile("(?<!\r)\n");

    /// The headers that announce further input.
    private static final Pattern BODY_HEADERS =
            Pattern.compile("\n(content-length|transfer-encoding|upgrade)", Pattern.CASE_INSENSITIVE);

    private boolean repaired;

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        if (repaired) {
            in.skipBytes(in.readableBytes());
            return;
        }
        var text = in.toString(in.readerIndex(), Math.min(in.readableBytes(), MAX_BYTES), StandardCharsets.ISO_8859_1);
        boolean isRead = mayBeginWith(text, "GET ") || mayBeginWith(text, "HEAD ");
        var end = END_OF_HEADERS.matcher(text);
        boolean complete = isRead && end.find();
        if (isRead && !complete && text.length() < MAX_BYTES) {
            return;
        }
        var head = complete ? text.substring(0, end.end()) : "";
        if (!BARE_LINE_FEED.matcher(head).find() || BODY_HEADERS.matcher(head).find()) {
            ctx.pipeline().remove(this); // forwards the buffered bytes
            return;
        }
        repaired = true;
        in.skipBytes(in.readableBytes());
        var lines = BARE_LINE_FEED.matcher(head.substring(0, end.start())).replaceAll("\r\n");
        out.add(Unpooled.copiedBuffer(lines + "\r\nConnection: close\r\n\r\n", StandardCharsets.ISO_8859_1));
    }

    private static boolean mayBeginWith(String text, String prefix) {
        return text.startsWith(prefix) || prefix.startsWith(text);
    }
}
