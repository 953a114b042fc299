package dev.cetera.rpc;

/// Sends a message of a streaming call in parts, to an in-process caller that consumes it as it arrives. Each part
/// takes the place of one message in the call's flow control. Thread-safe.
public interface PartialMessageSink {
    /// Sends a part other than the last, which is sent as a message. It must end at a field boundary.
    void sendPart(byte[] part);
}
