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
    /// A call that was made.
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
                    outcome == null ? new Outcome.Unknown("still under way") : outcome);
        }
    }

    /// A watch, from its first stream on.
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

    /// In the place of a client, for what none of them did.
    private static final int NOBODY = -1;

    private final Scheduler scheduler;
    private final List<Entry> entries = new ArrayList<>();
    private final List<WatchEntry> watches = new ArrayList<>();
    private final List<String> strays = new ArrayList<>();
    private int clients;
    private int underWay;

    Recorder(Scheduler scheduler) {
        this.scheduler = scheduler;
    }

    // ---- calls ----

    /// A number for somebody who makes one call after another.
    int newClient() {
        return clients++;
    }

    /// On root's account.
    Entry called(int client, String member, Message request) {
        return called(client, Operation.ROOT, member, request);
    }

    /// @param user whose token the member is shown; empty for none
    Entry called(int client, String user, String member, Message request) {
        var entry = new Entry(entries.size(), client, user, member, request, scheduler.now());
        entries.add(entry);
        underWay++;
        return entry;
    }

    void ended(Entry entry, Outcome outcome) {
        if (entry.outcome != null) {
            throw new IllegalStateException("ended twice: " + entry.operation());
        }
        entry.outcome = outcome;
        entry.ended = outcome instanceof Outcome.Unknown ? Operation.NEVER : scheduler.now();
        underWay--;
    }

    /// A lease is gone. It stands in the history as if somebody had asked for it just then.
    void leaseEnded(long lease) {
        var request = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
        var entry = new Entry(entries.size(), NOBODY, Operation.ROOT, "the log", request, scheduler.now());
        entry.ended = scheduler.now();
        entry.outcome = new Outcome.Answered(
                LeaseKeepAliveResponse.newBuilder().setID(lease).build());
        entries.add(entry);
    }

    /// Calls without an outcome yet.
    int underWay() {
        return underWay;
    }

    // ---- watches ----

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

    /// @param at when it came, which may be a while ago
    void told(StreamEntry leg, long at, WatchResponse response) {
        leg.told.add(new Watch.TimedResponse(at, response));
    }

    /// A response that belongs to no watch that was ever asked for.
    void stray(String member, WatchResponse response) {
        strays.add(member + ": " + response);
    }

    void ended(StreamEntry leg, Watch.End end) {
        leg.end = end;
    }

    // ---- what came of it ----

    /// @throws IllegalStateException when members have said what no history can hold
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
            if (outcome != null && entry.client != NOBODY) {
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
