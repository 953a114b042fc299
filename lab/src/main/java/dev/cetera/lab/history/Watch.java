package dev.cetera.lab.history;

import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import java.util.List;

/// One watcher of a client: first from where it asked, and after each broken stream from behind the last
/// revision that it knows of.
///
/// @param number counts the watches of a history
public record Watch(int number, List<WatchStream> legs) {
    public Watch {
        legs = List.copyOf(legs);
    }

    /// One stream of a watch, to one member.
    ///
    /// @param request the request as sent; its `start_revision` is where the stream begins
    /// @param asked the time the request was sent
    /// @param told the responses to this watch, in order of arrival
    /// @param end the reason the stream ended
    public record WatchStream(
            String member, WatchCreateRequest request, long asked, List<TimedResponse> told, End end) {
        public WatchStream {
            told = List.copyOf(told);
        }
    }

    /// A response and its arrival time.
    public record TimedResponse(long at, WatchResponse response) {}

    /// Why a leg has no more responses.
    public enum End {
        /// The history ends; all that was to come had come by then, when it says so ([History#settled]).
        HISTORY,
        /// The client cancelled it.
        CANCELED_BY_CLIENT,
        /// The member cancelled it.
        CANCELED_BY_MEMBER,
        /// The stream broke.
        BROKEN
    }
}
