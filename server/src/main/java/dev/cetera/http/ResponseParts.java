package dev.cetera.http;

import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.LastHttpContent;

/// Classifies the parts of an HTTP response as they pass through a connection's pipeline.
public final class ResponseParts {
    private ResponseParts() {}

    /// Returns whether the part is an interim response, such as `100 Continue`.
    public static boolean isInterim(Object part) {
        return part instanceof HttpResponse head && head.status().codeClass() == HttpStatusClass.INFORMATIONAL;
    }

    /// Returns whether the part ends a final response.
    public static boolean isEnd(Object part) {
        return part instanceof LastHttpContent && !isInterim(part);
    }
}
