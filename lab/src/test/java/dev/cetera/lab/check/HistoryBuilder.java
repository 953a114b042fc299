package dev.cetera.lab.check;

import static dev.cetera.rpc.GrpcRequests.bytes;
import static dev.cetera.rpc.GrpcRequests.deleteRangeRequest;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import dev.cetera.lab.history.Watch;
import dev.cetera.lab.model.State;
import dev.cetera.mvcc.Outcome.Refused;
import dev.cetera.mvcc.Outcome.Success;
import java.util.ArrayList;
import java.util.List;

/// Builds a short history for a test: sequential operations of one millisecond each, with responses from the model.
/// Errors are injected afterwards.
final class HistoryBuilder {
    static final long STEP = RandomHistory.MILLISECOND;

    private final List<Operation> operations = new ArrayList<>();
    private final List<Watch> watches = new ArrayList<>();
    private State state = State.EMPTY;
    private long now;
    private boolean settled;

    static PutRequest.Builder put(String key, String value) {
        return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value));
    }

    static DeleteRangeRequest delete(String key) {
        return DeleteRangeRequest.newBuilder().setKey(bytes(key)).build();
    }

    static DeleteRangeRequest deleteAll() {
        return deleteRangeRequest(ByteString.copyFrom(new byte[1]), ByteString.copyFrom(new byte[1]));
    }

    static RangeRequest get(String key) {
        return RangeRequest.newBuilder().setKey(bytes(key)).build();
    }

    static LeaseGrantRequest grant(long id, long ttl) {
        return LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl).build();
    }

    static LeaseRevokeRequest revoke(long id) {
        return LeaseRevokeRequest.newBuilder().setID(id).build();
    }

    static CompactionRequest compact(long revision) {
        return CompactionRequest.newBuilder().setRevision(revision).build();
    }

    State state() {
        return state;
    }

    long now() {
        return now;
    }

    HistoryBuilder pause(long nanos) {
        now += nanos;
        return this;
    }

    /// Applies a request and records the correct response.
    HistoryBuilder apply(Message request) {
        var step = state.apply(request);
        state = step.after();
        return record(request, toOutcome(step));
    }

    /// Applies a request and records an unknown outcome.
    HistoryBuilder applyWithoutResponse(Message request) {
        state = state.apply(request).after();
        return record(request, new Outcome.Unknown("lost"));
    }

    /// Records an unknown outcome without applying the request.
    HistoryBuilder dropRequest(Message request) {
        return record(request, new Outcome.Unknown("lost"));
    }

    /// Records the given response without applying the request.
    HistoryBuilder respondWith(Message request, Message response) {
        return record(request, new Outcome.Succeeded(response));
    }

    HistoryBuilder reject(Message request, Refusal error) {
        return record(request, new Outcome.Rejected(error.code(), error.text()));
    }

    /// Records the response that another state would give.
    HistoryBuilder respondAsOf(State otherState, Message request) {
        return record(request, toOutcome(otherState.apply(request)));
    }

    HistoryBuilder renewLease(long lease, long ttl) {
        return respondWith(
                LeaseKeepAliveRequest.newBuilder().setID(lease).build(),
                LeaseKeepAliveResponse.newBuilder()
                        .setHeader(RandomHistory.header(state.revision()))
                        .setID(lease)
                        .setTTL(ttl)
                        .build());
    }

    HistoryBuilder expireLease(long id) {
        state = state.endLease(id);
        return this;
    }

    private Outcome toOutcome(State.Step step) {
        return switch (step.outcome()) {
            case Refused(var error) -> new Outcome.Rejected(error.code(), error.text());
            case Success(var response) -> {
                var field = response.getDescriptorForType().findFieldByName("header");
                long headerRevision = Requests.header(response).getRevision();
                yield new Outcome.Succeeded(response.toBuilder()
                        .setField(
                                field,
                                RandomHistory.header(
                                        headerRevision == 0 ? step.after().revision() : headerRevision))
                        .build());
            }
        };
    }

    private HistoryBuilder record(Message request, Outcome outcome) {
        long endedAt = outcome instanceof Outcome.Unknown ? Operation.NEVER : now + STEP;
        operations.add(new Operation(operations.size(), 1, "m1", request, now, endedAt, outcome));
        now += 2 * STEP;
        return this;
    }

    /// Adds a watch with one stream that received these responses.
    HistoryBuilder watch(WatchCreateRequest.Builder request, WatchResponse.Builder... responses) {
        return watch(request, Watch.End.STILL_OPEN, responses);
    }

    HistoryBuilder watch(WatchCreateRequest.Builder request, Watch.End end, WatchResponse.Builder... responses) {
        return watchStreams(watchStream(request, end, responses));
    }

    HistoryBuilder watchStreams(Watch.WatchStream... streams) {
        watches.add(new Watch(watches.size(), List.of(streams)));
        return this;
    }

    Watch.WatchStream watchStream(
            WatchCreateRequest.Builder request, Watch.End end, WatchResponse.Builder... responses) {
        var timedResponses = new ArrayList<Watch.TimedResponse>();
        for (var response : responses) {
            timedResponses.add(new Watch.TimedResponse(now++, response.build()));
        }
        return new Watch.WatchStream("m1", request.build(), now, timedResponses, end);
    }

    static WatchCreateRequest.Builder watchAll(long startRevision) {
        return WatchCreateRequest.newBuilder()
                .setKey(ByteString.copyFrom(new byte[1]))
                .setRangeEnd(ByteString.copyFrom(new byte[1]))
                .setPrevKv(true)
                .setStartRevision(startRevision);
    }

    WatchResponse.Builder created() {
        return progress(state.revision()).setCreated(true);
    }

    static WatchResponse.Builder progress(long revision) {
        return WatchResponse.newBuilder().setHeader(RandomHistory.header(revision));
    }

    /// The events of some revisions in one response.
    WatchResponse.Builder events(long... revisions) {
        var response = WatchResponse.newBuilder();
        for (long revision : revisions) {
            response.addAllEvents(state.eventsOf(revision)).setHeader(RandomHistory.header(revision));
        }
        return response;
    }

    Event event(long revision) {
        return state.eventsOf(revision).getFirst();
    }

    HistoryBuilder settled() {
        settled = true;
        return this;
    }

    History history() {
        return new History(operations, watches, settled, 1);
    }
}
