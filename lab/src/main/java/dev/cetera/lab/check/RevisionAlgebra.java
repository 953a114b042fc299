package dev.cetera.lab.check;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import dev.cetera.lab.history.Watch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Checks the rules for revisions, versions and headers that can be verified from responses alone:
///
/// - The store's revision starts at 1, and a header that must carry a revision never shows less.
/// - Each write has its own revision, which its header reports.
/// - In a key-value, `1 <= version` and `create_revision <= mod_revision`. The version is 1 exactly if the two
///   revisions are equal, and grows by at most one per revision. No key-value is newer than its response's header.
/// - A key and a mod revision identify one value, in all responses.
/// - All members report the same cluster ID, and each member name has one member ID.
/// - While a stream stays open, the member has not restarted, so revision and raft term never decrease on that stream
///   or in the member's other responses.
public final class RevisionAlgebra {
    private static final String NAME = "RevisionAlgebra";

    private record Version(ByteString key, long modRevision) {}

    /// The header of a member's response, and when the response was produced.
    private record HeaderObservation(long earliest, long latest, ResponseHeader header, String context) {}

    private final History history;
    private final Map<Long, Operation> writesByRevision = new HashMap<>();
    private final Map<Version, KeyValue> versions = new HashMap<>();
    private final Map<String, Long> memberIds = new HashMap<>();
    private final Map<String, List<HeaderObservation>> headersByMember = new TreeMap<>();
    private long clusterId;

    private RevisionAlgebra(History history) {
        this.history = history;
    }

    /// Checks all responses of a history for consistency.
    ///
    /// @throws Violation if a response contradicts itself or another response
    public static void check(History history) {
        new RevisionAlgebra(history).check();
    }

    private void check() {
        for (var operation : history.operations()) {
            if (operation.outcome() instanceof Outcome.Succeeded(var response)) {
                checkResponse(operation, response);
            }
        }
        history.watches().forEach(watch -> watch.streams().forEach(this::checkStream));
        var uptimeIntervals = new UptimeIntervals(history);
        headersByMember.forEach((member, headers) -> checkOrder(member, headers, uptimeIntervals));
    }

    private Violation violation(String context, String message) {
        return new Violation(NAME, context + ": " + message, history);
    }

    private void require(boolean condition, String context, String message) {
        if (!condition) {
            throw violation(context, message);
        }
    }

    // Individual responses

    private void checkResponse(Operation operation, Message response) {
        var context = Transcript.formatOperation(operation);
        var header = Requests.header(response);
        checkHeader(operation.member(), header, context);
        headersByMember
                .computeIfAbsent(operation.member(), _ -> new ArrayList<>())
                .add(new HeaderObservation(operation.startNanos(), operation.endNanos(), header, context));
        if (!isKvResponse(response)) {
            return;
        }
        require(header.getRevision() >= 1, context, "the header has no revision");
        if (Requests.reportsWrite(response)) {
            require(header.getRevision() >= 2, context, "a write cannot have revision 1");
            var otherWrite = writesByRevision.putIfAbsent(header.getRevision(), operation);
            if (otherWrite != null) {
                throw violation(context, "another write has that revision: " + Transcript.formatOperation(otherWrite));
            }
        }
        checkKeys(response, header.getRevision(), context);
    }

    private static boolean isKvResponse(Message response) {
        return response instanceof PutResponse
                || response instanceof RangeResponse
                || response instanceof DeleteRangeResponse
                || response instanceof TxnResponse
                || response instanceof HashKVResponse;
    }

    private void checkHeader(String member, ResponseHeader header, String context) {
        if (header.getClusterId() != 0) {
            require(clusterId == 0 || clusterId == header.getClusterId(), context, "the cluster ID changed");
            clusterId = header.getClusterId();
        }
        if (header.getMemberId() != 0) {
            var knownId = memberIds.putIfAbsent(member, header.getMemberId());
            require(knownId == null || knownId == header.getMemberId(), context, "the member ID changed");
        }
    }

    private void checkKeys(Message response, long revision, String context) {
        switch (response) {
            case RangeResponse range -> {
                range.getKvsList().forEach(kv -> checkKeyValue(kv, revision, context));
                require(range.getCount() >= range.getKvsCount(), context, "count is below the number of keys");
            }
            case PutResponse put -> {
                if (put.hasPrevKv()) {
                    checkKeyValue(put.getPrevKv(), revision - 1, context);
                }
            }
            case DeleteRangeResponse delete ->
                delete.getPrevKvsList().forEach(kv -> checkKeyValue(kv, revision, context));
            case TxnResponse txn -> {
                for (var op : txn.getResponsesList()) {
                    switch (op.getResponseCase()) {
                        case RESPONSE_RANGE -> checkKeys(op.getResponseRange(), revision, context);
                        case RESPONSE_PUT -> checkKeys(op.getResponsePut(), revision, context);
                        case RESPONSE_DELETE_RANGE -> checkKeys(op.getResponseDeleteRange(), revision, context);
                        case RESPONSE_TXN -> checkKeys(op.getResponseTxn(), revision, context);
                        case RESPONSE_NOT_SET -> {}
                    }
                }
            }
            default -> {}
        }
    }

    private void checkKeyValue(KeyValue kv, long revision, String context) {
        checkRevisionsAndVersion(kv, revision, context);
        var previous = versions.putIfAbsent(new Version(kv.getKey(), kv.getModRevision()), kv);
        // A keys-only range omits the value.
        if (previous != null && !previous.equals(kv)) {
            boolean isValueOmitted =
                    previous.getValue().isEmpty() || kv.getValue().isEmpty();
            require(
                    isValueOmitted && withoutValue(previous).equals(withoutValue(kv)),
                    context,
                    Transcript.formatKv(kv) + " was earlier returned as " + Transcript.formatKv(previous));
        }
    }

    private void checkRevisionsAndVersion(KeyValue kv, long revision, String context) {
        long createRevision = kv.getCreateRevision();
        long modRevision = kv.getModRevision();
        boolean isConsistent = kv.getVersion() >= 1
                && createRevision >= 2
                && createRevision <= modRevision
                && (kv.getVersion() == 1) == (createRevision == modRevision)
                && kv.getVersion() - 1 <= modRevision - createRevision;
        require(isConsistent, context, "inconsistent revisions and version: " + Transcript.formatKv(kv));
        require(modRevision <= revision, context, "newer than the response's revision: " + Transcript.formatKv(kv));
    }

    private static KeyValue withoutValue(KeyValue kv) {
        return kv.toBuilder().clearValue().build();
    }

    // Watches

    private void checkStream(Watch.WatchStream watchStream) {
        var context = Transcript.formatOperation(watchStream);
        for (var timedResponse : watchStream.responses()) {
            var header = timedResponse.response().getHeader();
            checkHeader(watchStream.member(), header, context);
            for (var event : timedResponse.response().getEventsList()) {
                checkEvent(event, context);
            }
        }
        long term = 0;
        for (var timedResponse : watchStream.responses()) {
            long responseTerm = timedResponse.response().getHeader().getRaftTerm();
            require(
                    responseTerm == 0 || responseTerm >= term,
                    context,
                    "the term decreased from " + term + " to " + responseTerm);
            term = Math.max(term, responseTerm);
        }
    }

    private void checkEvent(Event event, String context) {
        if (event.getType() == Event.EventType.PUT) {
            checkRevisionsAndVersion(event.getKv(), event.getKv().getModRevision(), context);
        }
        if (event.hasPrevKv()) {
            checkRevisionsAndVersion(event.getPrevKv(), event.getKv().getModRevision() - 1, context);
        }
    }

    // Monotonicity between restarts

    /// Checks that a call sees at least the revision and term of every call that ended before it began. This holds
    /// only between restarts, because a member may lose state that it had not persisted.
    private void checkOrder(String member, List<HeaderObservation> headers, UptimeIntervals uptimeIntervals) {
        var byEnd = new ArrayList<>(headers);
        byEnd.sort((a, b) -> Long.compare(a.latest(), b.latest()));
        var byStart = new ArrayList<>(headers);
        byStart.sort((a, b) -> Long.compare(a.earliest(), b.earliest()));
        for (var interval : uptimeIntervals.of(member)) {
            long revision = 0;
            long term = 0;
            int endedCount = 0;
            for (var observation : byStart) {
                if (!interval.contains(observation.earliest(), observation.latest())) {
                    continue;
                }
                for (;
                        endedCount < byEnd.size() && byEnd.get(endedCount).latest() < observation.earliest();
                        endedCount++) {
                    var earlier = byEnd.get(endedCount);
                    if (interval.contains(earlier.earliest(), earlier.latest())) {
                        revision = Math.max(revision, earlier.header().getRevision());
                        term = Math.max(term, earlier.header().getRaftTerm());
                    }
                }
                var header = observation.header();
                require(
                        header.getRevision() == 0 || header.getRevision() >= revision,
                        observation.context(),
                        "the member reported revision " + revision + " before");
                require(
                        header.getRaftTerm() == 0 || header.getRaftTerm() >= term,
                        observation.context(),
                        "the member reported term " + term + " before");
            }
        }
    }
}
