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

    private Recorder.@Nullable StreamEntry leg;
    private long id;
    private boolean created;
    private boolean leaving;
    private boolean ended;

    /// The fragments of an incomplete response. They are discarded if the rest never arrives.
    private final List<Watch.TimedResponse> parts = new ArrayList<>();

    WatchState(Recorder recorder, WatchCreateRequest wanted) {
        this.recorder = recorder;
        this.entry = recorder.watch();
        this.wanted = wanted;
        this.next = wanted.getStartRevision();
    }

    // Streams

    /// Returns the create request for a new stream, resuming where the last one stopped.
    WatchCreateRequest ask(String member, long wantedId) {
        var request =
                wanted.toBuilder().setStartRevision(next).setWatchId(wantedId).build();
        created = false;
        leg = recorder.asked(entry, member, request);
        return request;
    }

    /// Records that a cancel request is in flight.
    void leave() {
        leaving = true;
    }

    /// Records that the stream broke.
    void broken() {
        parts.clear();
        if (leg != null && !ended) {
            if (leaving) {
                end(Watch.End.CANCELED_BY_CLIENT);
            } else {
                recorder.ended(leg, Watch.End.BROKEN);
            }
        }
        leg = null;
        created = false;
    }

    private void end(Watch.End how) {
        if (leg != null) {
            recorder.ended(leg, how);
        }
        ended = true;
    }

    // Responses

    /// Records a response that arrived at time `at`.
    void told(long at, WatchResponse response) {
        if (leg == null) {
            throw new IllegalStateException("told without having asked: " + response);
        }
        if (ended && leaving && response.getCanceled()) {
            // A compaction canceled the watch while the cancel request was in flight. etcd responds to that request
            // too.
            return;
        }
        if (response.getFragment()) {
            parts.add(new Watch.TimedResponse(at, response));
            return;
        }
        for (var part : parts) {
            recorder.told(leg, part.at(), part.response());
        }
        parts.clear();
        recorder.told(leg, at, response);
        if (response.getCreated() && !created) {
            created = true;
            id = response.getWatchId();
            next = next == 0 ? response.getHeader().getRevision() + 1 : next;
        }
        if (response.getCanceled() && !ended) {
            boolean asAsked = leaving && response.getCompactRevision() == 0;
            end(asAsked ? Watch.End.CANCELED_BY_CLIENT : Watch.End.CANCELED_BY_MEMBER);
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
        return created && !ended && !leaving;
    }

    boolean isEnded() {
        return ended;
    }

    /// Returns whether the watch is running and has received all events up to `revision`.
    boolean knows(long revision) {
        return isRunning() && next > revision;
    }
}
