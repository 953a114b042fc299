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
    private final WatchCreateRequest wanted;

    /// The first revision not yet received; 0 until a watch of the current revision has been created.
    private long next;

    private Recorder.@Nullable StreamEntry stream;
    private long id;
    private boolean created;
    private boolean canceling;
    private boolean ended;

    /// The fragments of an incomplete response. They are discarded if the rest never arrives.
    private final List<Watch.TimedResponse> fragments = new ArrayList<>();

    WatchState(Recorder recorder, WatchCreateRequest wanted) {
        this.recorder = recorder;
        this.entry = recorder.watch();
        this.wanted = wanted;
        this.next = wanted.getStartRevision();
    }

    // Streams

    /// Returns the create request for a new stream, resuming where the last one stopped.
    WatchCreateRequest createRequest(String member, long wantedId) {
        var request =
                wanted.toBuilder().setStartRevision(next).setWatchId(wantedId).build();
        created = false;
        stream = recorder.asked(entry, member, request);
        return request;
    }

    /// Records that a cancel request is in flight.
    void leave() {
        canceling = true;
    }

    /// Records that the stream broke.
    void broken() {
        fragments.clear();
        if (stream != null && !ended) {
            if (canceling) {
                end(Watch.End.CANCELED_BY_CLIENT);
            } else {
                recorder.ended(stream, Watch.End.BROKEN);
            }
        }
        stream = null;
        created = false;
    }

    private void end(Watch.End how) {
        if (stream != null) {
            recorder.ended(stream, how);
        }
        ended = true;
    }

    // Responses

    /// Records a response that arrived at time `at`.
    void received(long at, WatchResponse response) {
        if (stream == null) {
            throw new IllegalStateException("response without a create request: " + response);
        }
        if (ended && canceling && response.getCanceled()) {
            // A compaction canceled the watch while the cancel request was in flight. etcd responds to that request
            // too.
            return;
        }
        if (response.getFragment()) {
            fragments.add(new Watch.TimedResponse(at, response));
            return;
        }
        for (var fragment : fragments) {
            recorder.received(stream, fragment.at(), fragment.response());
        }
        fragments.clear();
        recorder.received(stream, at, response);
        if (response.getCreated() && !created) {
            created = true;
            id = response.getWatchId();
            next = next == 0 ? response.getHeader().getRevision() + 1 : next;
        }
        if (response.getCanceled() && !ended) {
            boolean requested = canceling && response.getCompactRevision() == 0;
            end(requested ? Watch.End.CANCELED_BY_CLIENT : Watch.End.CANCELED_BY_MEMBER);
        } else if (response.getEventsCount() > 0) {
            var last = response.getEvents(response.getEventsCount() - 1);
            next = Math.max(next, last.getKv().getModRevision() + 1);
        } else if (!response.getCreated()) {
            next = Math.max(next, response.getHeader().getRevision() + 1);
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
    boolean knows(long revision) {
        return isRunning() && next > revision;
    }
}
