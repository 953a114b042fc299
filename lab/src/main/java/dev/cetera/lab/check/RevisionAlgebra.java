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
    private record HeaderObservation(long earliest, long latest, ResponseHeader header, String where) {}

    private final History history;
    private final Map<Long, Operation> writers = new HashMap<>();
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
            if (operation.outcome() instanceof Outcome.Answered(var response)) {
                checkResponse(operation, response);
            }
        }
        history.watches().forEach(watch -> watch.legs().forEach(this::checkStream));
        var uptimeIntervals = new UptimeIntervals(history);
        headersByMember.forEach((member, headers) -> checkOrder(member, headers, uptimeIntervals));
    }

    private Violation violation(String where, String complaint) {
        return new Violation(NAME, where + ": " + complaint, history);
    }

    private void require(boolean holds, String where, String complaint) {
        if (!holds) {
            throw violation(where, complaint);
        }
    }

    // Individual responses

    private void checkResponse(Operation operation, Message response) {
        var where = Transcript.line(operation);
        var header = Requests.header(response);
        checkHeader(operation.member(), header, where);
        headersByMember
                .computeIfAbsent(operation.member(), _ -> new ArrayList<>())
                .add(new HeaderObservation(operation.called(), operation.ended(), header, where));
        if (!showsKeys(response)) {
            return;
        }
        require(header.getRevision() >= 1, where, "the header has no revision");
        if (Requests.changed(response)) {
            require(header.getRevision() >= 2, where, "a write cannot have revision 1");
            var other = writers.putIfAbsent(header.getRevision(), operation);
            if (other != null) {
                throw violation(where, "another write has that revision: " + Transcript.line(other));
            }
        }
        checkKeys(response, header.getRevision(), where);
    }

    private static boolean showsKeys(Message response) {
        return response instanceof PutResponse
                || response instanceof RangeResponse
                || response instanceof DeleteRangeResponse
                || response instanceof TxnResponse
                || response instanceof HashKVResponse;
    }

    private void checkHeader(String member, ResponseHeader header, String where) {
        if (header.getClusterId() != 0) {
            require(clusterId == 0 || clusterId == header.getClusterId(), where, "the cluster ID changed");
            clusterId = header.getClusterId();
        }
        if (header.getMemberId() != 0) {
            var other = memberIds.putIfAbsent(member, header.getMemberId());
            require(other == null || other == header.getMemberId(), where, "the member ID changed");
        }
    }

    private void checkKeys(Message response, long revision, String where) {
        switch (response) {
            case RangeResponse range -> {
                range.getKvsList().forEach(kv -> checkKeyValue(kv, revision, where));
                require(range.getCount() >= range.getKvsCount(), where, "count is below the number of keys");
            }
            case PutResponse put -> {
                if (put.hasPrevKv()) {
                    checkKeyValue(put.getPrevKv(), revision - 1, where);
                }
            }
            case DeleteRangeResponse delete ->
                delete.getPrevKvsList().forEach(kv -> checkKeyValue(kv, revision, where));
            case TxnResponse txn -> {
                for (var op : txn.getResponsesList()) {
                    switch (op.getResponseCase()) {
                        case RESPONSE_RANGE -> checkKeys(op.getResponseRange(), revision, where);
                        case RESPONSE_PUT -> checkKeys(op.getResponsePut(), revision, where);
                        case RESPONSE_DELETE_RANGE -> checkKeys(op.getResponseDeleteRange(), revision, where);
                        case RESPONSE_TXN -> checkKeys(op.getResponseTxn(), revision, where);
                        case RESPONSE_NOT_SET -> {}
                    }
                }
            }
            default -> {}
        }
    }

    private void checkKeyValue(KeyValue kv, long revision, String where) {
        checkNumbers(kv, revision, where);
        var same = versions.putIfAbsent(new Version(kv.getKey(), kv.getModRevision()), kv);
        // A keys-only range omits the value.
        if (same != null && !same.equals(kv)) {
            boolean valueIsHidden = same.getValue().isEmpty() || kv.getValue().isEmpty();
            require(
                    valueIsHidden && withoutValue(same).equals(withoutValue(kv)),
                    where,
                    Transcript.kv(kv) + " was earlier returned as " + Transcript.kv(same));
        }
    }

    private void checkNumbers(KeyValue kv, long revision, String where) {
        long created = kv.getCreateRevision();
        long modified = kv.getModRevision();
        boolean isConsistent = kv.getVersion() >= 1
                && created >= 2
                && created <= modified
                && (kv.getVersion() == 1) == (created == modified)
                && kv.getVersion() - 1 <= modified - created;
        require(isConsistent, where, "inconsistent revisions and version: " + Transcript.kv(kv));
        require(modified <= revision, where, "newer than the response's revision: " + Transcript.kv(kv));
    }

    private static KeyValue withoutValue(KeyValue kv) {
        return kv.toBuilder().clearValue().build();
    }

    // Watches

    private void checkStream(Watch.WatchStream watchStream) {
        var where = Transcript.line(watchStream);
        for (var timedResponse : watchStream.told()) {
            var header = timedResponse.response().getHeader();
            checkHeader(watchStream.member(), header, where);
            for (var event : timedResponse.response().getEventsList()) {
                checkEvent(event, where);
            }
        }
        long term = 0;
        for (var timedResponse : watchStream.told()) {
            long now = timedResponse.response().getHeader().getRaftTerm();
            require(now == 0 || now >= term, where, "the term decreased from " + term + " to " + now);
            term = Math.max(term, now);
        }
    }

    private void checkEvent(Event event, String where) {
        if (event.getType() == Event.EventType.PUT) {
            checkNumbers(event.getKv(), event.getKv().getModRevision(), where);
        }
        if (event.hasPrevKv()) {
            checkNumbers(event.getPrevKv(), event.getKv().getModRevision() - 1, where);
        }
    }

    // Monotonicity between restarts

    /// Checks that a call sees at least the revision and term of every call that ended before it began. This holds
    /// only between restarts, because a member may lose state that it had not persisted.
    private void checkOrder(String member, List<HeaderObservation> headers, UptimeIntervals uptimeIntervals) {
        var byResponse = new ArrayList<>(headers);
        byResponse.sort((a, b) -> Long.compare(a.latest(), b.latest()));
        var byCall = new ArrayList<>(headers);
        byCall.sort((a, b) -> Long.compare(a.earliest(), b.earliest()));
        for (var interval : uptimeIntervals.of(member)) {
            long revision = 0;
            long term = 0;
            int answered = 0;
            for (var one : byCall) {
                if (!interval.contains(one.earliest(), one.latest())) {
                    continue;
                }
                for (; answered < byResponse.size() && byResponse.get(answered).latest() < one.earliest(); answered++) {
                    var earlier = byResponse.get(answered);
                    if (interval.contains(earlier.earliest(), earlier.latest())) {
                        revision = Math.max(revision, earlier.header().getRevision());
                        term = Math.max(term, earlier.header().getRaftTerm());
                    }
                }
                var header = one.header();
                require(
                        header.getRevision() == 0 || header.getRevision() >= revision,
                        one.where(),
                        "the member reported revision " + revision + " before");
                require(
                        header.getRaftTerm() == 0 || header.getRaftTerm() >= term,
                        one.where(),
                        "the member reported term " + term + " before");
            }
        }
    }
}
