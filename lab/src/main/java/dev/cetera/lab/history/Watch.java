package dev.cetera.lab.history;

import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import java.util.List;

/// One client watcher. Its first stream starts at the requested revision; after a stream breaks, the next resumes after
/// the last known revision.
///
/// @param number the watch's position in the history
public record Watch(int number, List<WatchStream> streams) {
    public Watch {
        streams = List.copyOf(streams);
    }

    /// One stream of a watch, to one member.
    ///
    /// @param request the request as sent; its `start_revision` is where the stream begins
    /// @param sentNanos the time the request was sent
    /// @param responses the responses to this watch, in order of arrival
    /// @param end the reason the stream ended
    public record WatchStream(
            String member, WatchCreateRequest request, long sentNanos, List<TimedResponse> responses, End end) {
        public WatchStream {
            responses = List.copyOf(responses);
        }
    }

    /// A response and its arrival time.
    public record TimedResponse(long receivedNanos, WatchResponse response) {}

    /// The reason a stream ended.
    public enum End {
        /// The stream was still open at the end of the history. It is complete if [History#isSettled] is true.
        STILL_OPEN,
        /// The client canceled the watch.
        CANCELED_BY_CLIENT,
        /// The member canceled the watch.
        CANCELED_BY_MEMBER,
        /// The stream broke.
        DISCONNECTED
    }
}
