package dev.cetera.lab.workload;

import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import dev.cetera.lab.history.Watch;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Records the history as the workload runs.
final class Recorder {
    /// One recorded call.
    static final class Entry {
        private final int number;
        private final int client;
        private final String user;
        private final String member;
        private final Message request;
        private final long calledAt;
        private long endedAt = Operation.NEVER;
        private @Nullable Outcome outcome;

        private Entry(int number, int client, String user, String member, Message request, long calledAt) {
            this.number = number;
            this.client = client;
            this.user = user;
            this.member = member;
            this.request = request;
            this.calledAt = calledAt;
        }

        private Operation operation() {
            return new Operation(
                    number,
                    client,
                    user,
                    member,
                    request,
                    calledAt,
                    endedAt,
                    outcome == null ? new Outcome.Unknown("still in flight") : outcome);
        }
    }

    /// One recorded watch, with all its streams.
    static final class WatchEntry {
        private final int number;
        private final List<StreamEntry> streams = new ArrayList<>();

        private WatchEntry(int number) {
            this.number = number;
        }
    }

    /// One stream of a watch.
    static final class StreamEntry {
        private final String member;
        private final WatchCreateRequest request;
        private final long requestedAt;
        private final List<Watch.TimedResponse> responses = new ArrayList<>();
        private Watch.End end = Watch.End.STILL_OPEN;

        private StreamEntry(String member, WatchCreateRequest request, long requestedAt) {
            this.member = member;
            this.request = request;
            this.requestedAt = requestedAt;
        }

        private Watch.WatchStream toWatchStream() {
            return new Watch.WatchStream(member, request, requestedAt, responses, end);
        }
    }

    /// The client number of synthetic operations.
    private static final int NO_CLIENT = -1;

    private final Scheduler scheduler;
    private final List<Entry> entries = new ArrayList<>();
    private final List<WatchEntry> watches = new ArrayList<>();
    private final List<String> strayResponses = new ArrayList<>();
    private int clientCount;
    private int inFlight;

    Recorder(Scheduler scheduler) {
        this.scheduler = scheduler;
    }

    // Calls

    /// Allocates a number for a sequential client.
    int newClient() {
        return clientCount++;
    }

    /// Records a call made as root.
    Entry recordCall(int client, String member, Message request) {
        return recordCall(client, Operation.ROOT, member, request);
    }

    /// Records a call.
    ///
    /// @param user the user whose token is sent; empty for none
    Entry recordCall(int client, String user, String member, Message request) {
        var entry = new Entry(entries.size(), client, user, member, request, scheduler.now());
        entries.add(entry);
        inFlight++;
        return entry;
    }

    void recordEnd(Entry entry, Outcome outcome) {
        if (entry.outcome != null) {
            throw new IllegalStateException("ended twice: " + entry.operation());
        }
        entry.outcome = outcome;
        entry.endedAt = outcome instanceof Outcome.Unknown ? Operation.NEVER : scheduler.now();
        inFlight--;
    }

    /// Records the end of a lease as a synthetic keep-alive that finds it missing.
    void recordLeaseEnd(long lease) {
        var request = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
        var entry = new Entry(entries.size(), NO_CLIENT, Operation.ROOT, "the log", request, scheduler.now());
        entry.endedAt = scheduler.now();
        entry.outcome = new Outcome.Succeeded(
                LeaseKeepAliveResponse.newBuilder().setID(lease).build());
        entries.add(entry);
    }

    /// Returns the number of calls in flight.
    int inFlight() {
        return inFlight;
    }

    // Watches

    WatchEntry newWatch() {
        var watch = new WatchEntry(watches.size());
        watches.add(watch);
        return watch;
    }

    StreamEntry recordWatchRequest(WatchEntry watch, String member, WatchCreateRequest request) {
        var stream = new StreamEntry(member, request, scheduler.now());
        watch.streams.add(stream);
        return stream;
    }

    /// Records a watch response.
    ///
    /// @param receivedAt its arrival time, which may be in the past
    void recordResponse(StreamEntry stream, long receivedAt, WatchResponse response) {
        stream.responses.add(new Watch.TimedResponse(receivedAt, response));
    }

    /// Records a response that belongs to no requested watch.
    void recordStray(String member, WatchResponse response) {
        strayResponses.add(member + ": " + response);
    }

    void recordEnd(StreamEntry stream, Watch.End end) {
        stream.end = end;
    }

    // Results

    /// Checks that every watch response belonged to a watch.
    ///
    /// @throws IllegalStateException if one did not, which a history cannot represent
    void requireNoStrays() {
        if (!strayResponses.isEmpty()) {
            throw new IllegalStateException(strayResponses.size() + " responses that belong to no watch, the first: "
                    + strayResponses.getFirst());
        }
    }

    History history(boolean settled, int members) {
        return new History(
                entries.stream().map(Entry::operation).toList(),
                watches.stream()
                        .map(watch -> new Watch(
                                watch.number,
                                watch.streams.stream()
                                        .map(StreamEntry::toWatchStream)
                                        .toList()))
                        .toList(),
                settled,
                members);
    }

    OutcomeCounts outcomeCounts() {
        var rows = new EnumMap<OperationKind, OutcomeCounts.Row>(OperationKind.class);
        for (var entry : entries) {
            var outcome = entry.outcome;
            if (outcome != null && entry.client != NO_CLIENT) {
                rows.merge(OperationKind.of(entry.request), OutcomeCounts.Row.of(outcome), OutcomeCounts.Row::plus);
            }
        }
        var streams = watches.stream().flatMap(watch -> watch.streams.stream()).toList();
        long events = streams.stream()
                .flatMap(stream -> stream.responses.stream())
                .mapToLong(timedResponse -> timedResponse.response().getEventsCount())
                .sum();
        return new OutcomeCounts(rows, watches.size(), streams.size(), events);
    }
}
