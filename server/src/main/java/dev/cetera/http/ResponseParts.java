package dev.cetera.http;

import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.LastHttpContent;

/// Classifies the parts of an HTTP response as they pass through a connection's pipeline.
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
