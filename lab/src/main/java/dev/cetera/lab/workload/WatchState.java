package dev.cetera.lab.workload;

import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.lab.history.Watch;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The state of a client watch across all its streams: what it has received and where it resumes.
final class WatchState {
    private final Recorder recorder;
    private final Recorder.WatchEntry entry;
    private final WatchCreateRequest originalRequest;

    /// The first revision not yet received; 0 until a watch of the current revision has been created.
    private long nextRevision;

    private Recorder.@Nullable StreamEntry stream;
    private long id;
    private boolean created;
    private boolean canceling;
    private boolean ended;

    /// The fragments of an incomplete response. They are discarded if the rest never arrives.
    private final List<Watch.TimedResponse> fragments = new ArrayList<>();

    WatchState(Recorder recorder, WatchCreateRequest originalRequest) {
        this.recorder = recorder;
        this.entry = recorder.newWatch();
        this.originalRequest = originalRequest;
        this.nextRevision = originalRequest.getStartRevision();
    }

    // Streams

    /// Returns the create request for a new stream, resuming where the last one stopped.
    WatchCreateRequest createRequest(String member, long watchId) {
        var request = originalRequest.toBuilder()
                .setStartRevision(nextRevision)
                .setWatchId(watchId)
                .build();
        created = false;
        stream = recorder.recordWatchRequest(entry, member, request);
        return request;
    }

    /// Records that a cancel request is in flight.
    void markCanceling() {
        canceling = true;
    }

    /// Records that the stream broke.
    void onStreamBroken() {
        fragments.clear();
        if (stream != null && !ended) {
            if (canceling) {
                end(Watch.End.CANCELED_BY_CLIENT);
            } else {
                recorder.recordEnd(stream, Watch.End.DISCONNECTED);
            }
        }
        stream = null;
        created = false;
    }

    private void end(Watch.End reason) {
        if (stream != null) {
            recorder.recordEnd(stream, reason);
        }
        ended = true;
    }

    // Responses

    /// Records a response that arrived at time `receivedAt`.
    void onResponse(long receivedAt, WatchResponse response) {
        if (stream == null) {
            throw new IllegalStateException("response without a create request: " + response);
        }
        if (ended && canceling && response.getCanceled()) {
            // A compaction canceled the watch while the cancel request was in flight. etcd responds to that request
            // too.
            return;
        }
        if (response.getFragment()) {
            fragments.add(new Watch.TimedResponse(receivedAt, response));
            return;
        }
        for (var fragment : fragments) {
            recorder.recordResponse(stream, fragment.receivedNanos(), fragment.response());
        }
        fragments.clear();
        recorder.recordResponse(stream, receivedAt, response);
        if (response.getCreated() && !created) {
            created = true;
            id = response.getWatchId();
            nextRevision = nextRevision == 0 ? response.getHeader().getRevision() + 1 : nextRevision;
        }
        if (response.getCanceled() && !ended) {
            boolean requested = canceling && response.getCompactRevision() == 0;
            end(requested ? Watch.End.CANCELED_BY_CLIENT : Watch.End.CANCELED_BY_MEMBER);
        } else if (response.getEventsCount() > 0) {
            var last = response.getEvents(response.getEventsCount() - 1);
            nextRevision = Math.max(nextRevision, last.getKv().getModRevision() + 1);
        } else if (!response.getCreated()) {
            nextRevision = Math.max(nextRevision, response.getHeader().getRevision() + 1);
        }
    }

    // State

    /// Returns the watch ID on the current stream, or -1 if the watch was rejected.
    long id() {
        return id;
    }

    /// Returns whether the watch was created and has neither ended nor a pending cancellation.
    boolean isRunning() {
        return created && !ended && !canceling;
    }

    boolean isEnded() {
        return ended;
    }

    /// Returns whether the watch is running and has received all events up to `revision`.
    boolean hasReached(long revision) {
        return isRunning() && nextRevision > revision;
    }
}
