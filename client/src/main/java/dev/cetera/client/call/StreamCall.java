package dev.cetera.client.call;

import org.jspecify.annotations.Nullable;

/// One stream on a connected endpoint. If its member rejects it or is cut off from the leader before the first
/// response, it moves to another endpoint and replays its requests. After that it is never reopened, because only the
/// caller knows how to resume: it fails as unavailable when its member is cut off, unless it is a finite transfer.
///
/// The listener is called by one thread at a time, in order. Responses arrive only as far as [#request] allows.
public interface StreamCall<Q, A> {
    /// Receives the events of a stream.
    interface Listener<Q, A> {
        /// Called once, when the stream has opened on its first endpoint and accepts requests.
        void onOpen(StreamCall<Q, A> stream, String endpoint);

        void onMessage(StreamCall<Q, A> stream, A message);

        /// The last callback, also for a stream that never opened. `failure` is null if the member ended the
        /// stream normally.
        void onClose(StreamCall<Q, A> stream, @Nullable CallFailure failure);
    }

    /// Sends a request. The stream must have opened.
    void send(Q message);

    /// Signals that no more requests follow.
    void halfClose();

    /// Allows `count` more responses to be delivered.
    void request(int count);

    /// Cancels the stream. The listener receives its last callback.
    void cancel();
}
