package dev.cetera.http;

import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.LastHttpContent;

/// What the parts of an HTTP answer are, as they pass through a connection's handlers.
public final class ResponseParts {
    private ResponseParts() {}

    /// Whether it only comes before the answer, as `100 Continue` does.
    public static boolean isInterim(Object part) {
        return part instanceof HttpResponse head && head.status().codeClass() == HttpStatusClass.INFORMATIONAL;
    }

    /// Whether the answer ends with it.
    public static boolean isEnd(Object part) {
        return part instanceof LastHttpContent && !isInterim(part);
    }
}
