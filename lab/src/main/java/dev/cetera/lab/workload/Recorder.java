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
        private final long called;
        private long ended = Operation.NEVER;
        private @Nullable Outcome outcome;

        private Entry(int number, int client, String user, String member, Message request, long called) {
            this.number = number;
            this.client = client;
            this.user = user;
            this.member = member;
            this.request = request;
            this.called = called;
        }

        private Operation operation() {
            return new Operation(
                    number,
                    client,
                    user,
                    member,
                    request,
                    called,
                    ended,
                    outcome == null ? new Outcome.Unknown("still in flight") : outcome);
        }
    }

    /// One recorded watch, with all its streams.
    static final class WatchEntry {
        private final int number;
        private final List<StreamEntry> legs = new ArrayList<>();

        private WatchEntry(int number) {
            this.number = number;
        }
    }

    /// One stream of a watch.
    static final class StreamEntry {
        private final String member;
        private final WatchCreateRequest request;
        private final long asked;
        private final List<Watch.TimedResponse> told = new ArrayList<>();
        private Watch.End end = Watch.End.HISTORY;

        private StreamEntry(String member, WatchCreateRequest request, long asked) {
            this.member = member;
            this.request = request;
            this.asked = asked;
        }

        private Watch.WatchStream leg() {
            return new Watch.WatchStream(member, request, asked, told, end);
        }
    }

    /// The client number of synthetic operations.
    private static final int NO_CLIENT = -1;

    private final Scheduler scheduler;
    private final List<Entry> entries = new ArrayList<>();
    private final List<WatchEntry> watches = new ArrayList<>();
    private final List<String> strays = new ArrayList<>();
    private int clients;
    private int inFlight;

    Recorder(Scheduler scheduler) {
        this.scheduler = scheduler;
    }

    // Calls

    /// Allocates a number for a sequential client.
    int newClient() {
        return clients++;
    }

    /// Records a call made as root.
    Entry called(int client, String member, Message request) {
        return called(client, Operation.ROOT, member, request);
    }

    /// Records a call.
    ///
    /// @param user the user whose token is sent; empty for none
    Entry called(int client, String user, String member, Message request) {
        var entry = new Entry(entries.size(), client, user, member, request, scheduler.now());
        entries.add(entry);
        inFlight++;
        return entry;
    }

    void ended(Entry entry, Outcome outcome) {
        if (entry.outcome != null) {
            throw new IllegalStateException("ended twice: " + entry.operation());
        }
        entry.outcome = outcome;
        entry.ended = outcome instanceof Outcome.Unknown ? Operation.NEVER : scheduler.now();
        inFlight--;
    }

    /// Records the end of a lease as a synthetic keep-alive that finds it missing.
    void leaseEnded(long lease) {
        var request = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
        var entry = new Entry(entries.size(), NO_CLIENT, Operation.ROOT, "the log", request, scheduler.now());
        entry.ended = scheduler.now();
        entry.outcome = new Outcome.Answered(
                LeaseKeepAliveResponse.newBuilder().setID(lease).build());
        entries.add(entry);
    }

    /// Returns the number of calls in flight.
    int inFlight() {
        return inFlight;
    }

    // Watches

    WatchEntry watch() {
        var watch = new WatchEntry(watches.size());
        watches.add(watch);
        return watch;
    }

    StreamEntry asked(WatchEntry watch, String member, WatchCreateRequest request) {
        var leg = new StreamEntry(member, request, scheduler.now());
        watch.legs.add(leg);
        return leg;
    }

    /// Records a watch response.
    ///
    /// @param at its arrival time, which may be in the past
    void received(StreamEntry leg, long at, WatchResponse response) {
        leg.told.add(new Watch.TimedResponse(at, response));
    }

    /// Records a response that belongs to no requested watch.
    void stray(String member, WatchResponse response) {
        strays.add(member + ": " + response);
    }

    void ended(StreamEntry leg, Watch.End end) {
        leg.end = end;
    }

    // Results

    /// Checks that every watch response belonged to a watch.
    ///
    /// @throws IllegalStateException if one did not, which a history cannot represent
    void requireNoStrays() {
        if (!strays.isEmpty()) {
            throw new IllegalStateException(
                    strays.size() + " responses that belong to no watch, the first: " + strays.getFirst());
        }
    }

    History history(boolean settled, int members) {
        return new History(
                entries.stream().map(Entry::operation).toList(),
                watches.stream()
                        .map(watch -> new Watch(
                                watch.number,
                                watch.legs.stream().map(StreamEntry::leg).toList()))
                        .toList(),
                settled,
                members);
    }

    OutcomeCounts tally() {
        var rows = new EnumMap<OperationKind, OutcomeCounts.Row>(OperationKind.class);
        for (var entry : entries) {
            var outcome = entry.outcome;
            if (outcome != null && entry.client != NO_CLIENT) {
                rows.merge(OperationKind.of(entry.request), OutcomeCounts.Row.of(outcome), OutcomeCounts.Row::plus);
            }
        }
        var legs = watches.stream().flatMap(watch -> watch.legs.stream()).toList();
        long events = legs.stream()
                .flatMap(leg -> leg.told.stream())
                .mapToLong(timedResponse -> timedResponse.response().getEventsCount())
                .sum();
        return new OutcomeCounts(rows, watches.size(), legs.size(), events);
    }
}
