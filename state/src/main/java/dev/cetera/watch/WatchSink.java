package dev.cetera.watch;

/// The destination of the responses on one watch stream. Called only on the hub's thread.
public interface WatchSink {
    /// Returns whether the transport is writable. After it has returned false, [WatchHub#ready] is called once the
    /// transport is writable again.
    boolean ready();

    /// Sends one response. Allowed at any time, but once [#ready] is false the hub only completes responses that
    /// belong together.
    void send(Response response);

    /// Called when the last request has been handled, so the stream may submit its next one.
    void nextRequest();
}
