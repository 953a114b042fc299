package dev.cetera.http;

import com.google.protobuf.ByteString;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderResult;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.regex.Pattern;

/// Normalizes requests for the handlers that follow: the target becomes a path without scheme, host or unnecessary
/// percent-encoding, and there is a single host.
///
/// Go's server redirects `//x` and `/./x` to `/x`. Every such path is passed on as `//x`, which no route
/// matches, so the gateway or [HttpRouter] sends the redirect. Immutable.
final class PathNormalizer extends ChannelInboundHandlerAdapter {
    /// Matches the scheme and host of an absolute-form request target, as sent to proxies.
    private static final Pattern ABSOLUTE_FORM = Pattern.compile("https?://([^/?]*)/?");

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (message instanceof HttpRequest request && request.decoderResult().isSuccess()) {
            try {
                requireOneHost(request);
                clean(request);
            } catch (IllegalArgumentException malformed) {
                request.setDecoderResult(DecoderResult.failure(malformed));
            }
        }
        ctx.fireChannelRead(message);
    }

    /// Rejects a missing or repeated `Host` header. With two, one could be validated while the other is used.
    private static void requireOneHost(HttpRequest request) {
        int hosts = request.headers().getAll(HttpHeaderNames.HOST).size();
        if (hosts > 1) {
            throw new IllegalArgumentException("too many Host headers");
        }
        if (hosts == 0 && request.protocolVersion().equals(HttpVersion.HTTP_1_1)) {
            throw new IllegalArgumentException("missing required Host header");
        }
    }

    private static void clean(HttpRequest request) {
        var target = request.uri();
        var absoluteForm = ABSOLUTE_FORM.matcher(target);
        if (absoluteForm.lookingAt()) {
            request.headers().set(HttpHeaderNames.HOST, absoluteForm.group(1));
            target = "/" + target.substring(absoluteForm.end());
            request.setUri(target);
        }
        int query = target.indexOf('?');
        var path = query < 0 ? target : target.substring(0, query);
        boolean plain = !path.contains("%") && !path.contains("//") && !path.contains("/.");
        if (path.startsWith("/") && !plain) {
            if (target.chars().anyMatch(c -> c < ' ' || c == 0x7f)) {
                throw new IllegalArgumentException("invalid control character in URL"); // unsafe in a response header
            }
            request.setUri(clean(path) + target.substring(path.length()));
        }
    }

    /// Returns the normalized path. Uses one character per byte, because a v2 key need not be UTF-8.
    private static String clean(String path) {
        var decoded = PercentEncoding.decode(ByteString.copyFrom(path, StandardCharsets.ISO_8859_1), false)
                .toString(StandardCharsets.ISO_8859_1);
        var clean = withoutDots(decoded);
        var encoded = PercentEncoding.encodePath(ByteString.copyFrom(clean, StandardCharsets.ISO_8859_1));
        return clean.equals(decoded) ? encoded : "/" + encoded;
    }

    /// Cleans a path like Go's `path.Clean`, but keeps a trailing slash.
    private static String withoutDots(String path) {
        var names = new ArrayDeque<String>();
        for (var name : path.split("/", -1)) {
            if (name.equals("..")) {
                var _ = names.pollLast();
            } else if (!name.isEmpty() && !name.equals(".")) {
                names.add(name);
            }
        }
        var clean = "/" + String.join("/", names);
        return path.endsWith("/") && !names.isEmpty() ? clean + "/" : clean;
    }
}
