package dev.cetera.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.sun.net.httpserver.HttpExchange;
import dev.cetera.console.service.ConsoleException.Problem;
import dev.cetera.console.service.Sink;
import java.io.IOException;
import java.util.Map;

/// Writes a response as newline-delimited JSON. An error is sent as the last message, and sets the HTTP status if
/// nothing has been sent yet. Confined to the thread of its request.
final class JsonResponse implements Sink {
    private static final Gson GSON = new GsonBuilder().serializeNulls().create();

    private final HttpExchange exchange;
    private boolean started;

    JsonResponse(HttpExchange exchange) {
        this.exchange = exchange;
    }

    @Override
    public void send(Object message) throws IOException {
        write(200, message);
    }

    void fail(Problem problem) throws IOException {
        write(problem.reason().httpStatus(), Map.of("error", problem));
    }

    private void write(int status, Object message) throws IOException {
        var line = (GSON.toJson(message) + "\n").getBytes(UTF_8);
        if (!started) {
            started = true;
            exchange.getResponseHeaders().set("Content-Type", "application/x-ndjson");
            if (exchange.getRequestMethod().equals("HEAD")) {
                exchange.sendResponseHeaders(status, -1);
                return;
            }
            exchange.sendResponseHeaders(status, 0);
        }
        exchange.getResponseBody().write(line);
        exchange.getResponseBody().flush();
    }
}
