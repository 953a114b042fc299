package dev.cetera.console.service;

import java.io.IOException;

/// Receives the messages of a streamed response. It blocks while the page does not read, and fails when the page has
/// closed the stream.
@FunctionalInterface
public interface Sink {
    void send(Object message) throws IOException;
}
