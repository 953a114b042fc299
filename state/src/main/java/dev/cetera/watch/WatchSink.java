package dev.cetera.watch;

/// The destination of the responses on one watch stream. Called only on the hub's thread.
public interface WatchSink {
    /// Whether the transport has room. Once this has answered false, [WatchHub#ready] is called when there is room
    /// again.
    boolean ready();

    /// Hands one response over; allowed at any time, but beyond [#ready] only what belongs together is sent.
    void send(Response response);

    /// The last request has been answered; the stream may hand in its next one.
    void nextRequest();
}
