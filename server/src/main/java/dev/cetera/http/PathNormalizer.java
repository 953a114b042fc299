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
                normalize(request);
            } catch (IllegalArgumentException e) {
                request.setDecoderResult(DecoderResult.failure(e));
            }
        }
        ctx.fireChannelRead(message);
    }

    /// Rejects a missing or repeated `Host` header. With two, one could be validated while the other is used.
    private static void requireOneHost(HttpRequest request) {
        int hostCount = request.headers().getAll(HttpHeaderNames.HOST).size();
        if (hostCount > 1) {
            throw new IllegalArgumentException("too many Host headers");
        }
        if (hostCount == 0 && request.protocolVersion().equals(HttpVersion.HTTP_1_1)) {
            throw new IllegalArgumentException("missing required Host header");
        }
    }

    private static void normalize(HttpRequest request) {
        var target = request.uri();
        var absoluteForm = ABSOLUTE_FORM.matcher(target);
        if (absoluteForm.lookingAt()) {
            request.headers().set(HttpHeaderNames.HOST, absoluteForm.group(1));
            target = "/" + target.substring(absoluteForm.end());
            request.setUri(target);
        }
        int queryStart = target.indexOf('?');
        var path = queryStart < 0 ? target : target.substring(0, queryStart);
        boolean isNormalized = !path.contains("%") && !path.contains("//") && !path.contains("/.");
        if (path.startsWith("/") && !isNormalized) {
            if (target.chars().anyMatch(c -> c < ' ' || c == 0x7f)) {
                throw new IllegalArgumentException("invalid control character in URL"); // unsafe in a response header
            }
            request.setUri(normalize(path) + target.substring(path.length()));
        }
    }

    /// Returns the normalized path. Uses one character per byte, because a v2 key need not be UTF-8.
    private static String normalize(String path) {
        var decoded = PercentEncoding.decode(ByteString.copyFrom(path, StandardCharsets.ISO_8859_1), false)
                .toString(StandardCharsets.ISO_8859_1);
        var cleanPath = withoutDots(decoded);
        var encoded = PercentEncoding.encodePath(ByteString.copyFrom(cleanPath, StandardCharsets.ISO_8859_1));
        return cleanPath.equals(decoded) ? encoded : "/" + encoded;
    }

    /// Cleans a path like Go's `path.Clean`, but keeps a trailing slash.
    private static String withoutDots(String path) {
        var segments = new ArrayDeque<String>();
        for (var segment : path.split("/", -1)) {
            if (segment.equals("..")) {
                var _ = segments.pollLast();
            } else if (!segment.isEmpty() && !segment.equals(".")) {
                segments.add(segment);
            }
        }
        var cleanPath = "/" + String.join("/", segments);
        return path.endsWith("/") && !segments.isEmpty() ? cleanPath + "/" : cleanPath;
    }
}
