package dev.cetera.lab.workload;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmResponse;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.CompactionResponse;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.DefragmentRequest;
import dev.cetera.api.etcdserverpb.DefragmentResponse;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.LeaseLeasesRequest;
import dev.cetera.api.etcdserverpb.LeaseLeasesResponse;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeResponse;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.api.etcdserverpb.MemberListResponse;
import dev.cetera.api.etcdserverpb.MoveLeaderRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.ResponseOp;
import dev.cetera.api.etcdserverpb.SnapshotRequest;
import dev.cetera.api.etcdserverpb.SnapshotResponse;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.api.etcdserverpb.StatusResponse;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.api.mvccpb.KeyValue;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/// The store shared by all fake members: a few maps, correct but only as detailed as these tests need. Leases never
/// expire.
final class FakeStore {
    private final List<Event> events = new ArrayList<>();
    private final NavigableMap<ByteString, KeyValue> current =
            new TreeMap<>(ByteString.unsignedLexicographicalComparator());
    private final Map<Long, Long> ttls = new TreeMap<>();
    private long revision = 1;
    private long compactedRevision;

    long revision() {
        return revision;
    }

    long compactedRevision() {
        return compactedRevision;
    }

    /// Returns the events of all revisions, in order.
    List<Event> events() {
        return events;
    }

    ResponseHeader header(long memberId) {
        return ResponseHeader.newBuilder()
                .setMemberId(memberId)
                .setRevision(revision)
                .build();
    }

    /// The responses of a member.
    ///
    /// @throws StatusRuntimeException when it refuses
    List<Message> respond(long memberId, Message request) {
        return switch (request) {
            case PutRequest put -> {
                check(put);
                revision++;
                put(put);
                yield List.of(
                        PutResponse.newBuilder().setHeader(header(memberId)).build());
            }
            case DeleteRangeRequest delete -> {
                long mainRevision = revision + 1;
                int deleted = delete(delete, mainRevision);
                revision = deleted == 0 ? revision : mainRevision;
                yield List.of(DeleteRangeResponse.newBuilder()
                        .setHeader(header(memberId))
                        .setDeleted(deleted)
                        .build());
            }
            case TxnRequest txn -> List.of(txn(memberId, txn));
            case RangeRequest range -> List.of(range(memberId, range));
            case CompactionRequest compaction -> {
                refuseIf(Refusal.COMPACTED, compaction.getRevision() <= compactedRevision);
                refuseIf(Refusal.FUTURE_REVISION, compaction.getRevision() > revision);
                compactedRevision = compaction.getRevision();
                yield List.of(CompactionResponse.newBuilder()
                        .setHeader(header(memberId))
                        .build());
            }
            case StatusRequest _ ->
                List.of(StatusResponse.newBuilder().setHeader(header(memberId)).build());
            case HashKVRequest hash -> {
                refuseIf(Refusal.COMPACTED, hash.getRevision() > 0 && hash.getRevision() <= compactedRevision);
                yield List.of(
                        HashKVResponse.newBuilder().setHeader(header(memberId)).build());
            }
            case AlarmRequest _ -> List.of(AlarmResponse.getDefaultInstance());
            case DefragmentRequest _ -> List.of(DefragmentResponse.getDefaultInstance());
            case MoveLeaderRequest _ -> throw toException(Refusal.NOT_LEADER);
            case SnapshotRequest _ -> List.of(snapshotChunk("data"), snapshotChunk("base"), snapshotChunk("checksum"));
            case MemberListRequest _ ->
                List.of(MemberListResponse.newBuilder()
                        .setHeader(header(memberId))
                        .build());
            default -> List.of(lease(memberId, request));
        };
    }

    private static SnapshotResponse snapshotChunk(String text) {
        return SnapshotResponse.newBuilder()
                .setBlob(ByteString.copyFromUtf8(text))
                .build();
    }

    private Message lease(long memberId, Message request) {
        return switch (request) {
            case LeaseGrantRequest grant -> {
                long id = grant.getID() == 0 ? 1000 + ttls.size() + revision : grant.getID();
                refuseIf(Refusal.LEASE_EXISTS, ttls.putIfAbsent(id, grant.getTTL()) != null);
                yield LeaseGrantResponse.newBuilder()
                        .setHeader(header(memberId))
                        .setID(id)
                        .setTTL(grant.getTTL())
                        .build();
            }
            case LeaseKeepAliveRequest renewal ->
                LeaseKeepAliveResponse.newBuilder()
                        .setHeader(header(memberId))
                        .setID(renewal.getID())
                        .setTTL(ttls.getOrDefault(renewal.getID(), 0L))
                        .build();
            case LeaseTimeToLiveRequest timeToLive ->
                LeaseTimeToLiveResponse.newBuilder()
                        .setHeader(header(memberId))
                        .setID(timeToLive.getID())
                        .setTTL(ttls.getOrDefault(timeToLive.getID(), -1L))
                        .build();
            case LeaseLeasesRequest _ ->
                LeaseLeasesResponse.newBuilder().setHeader(header(memberId)).build();
            case LeaseRevokeRequest revocation -> {
                refuseIf(Refusal.LEASE_NOT_FOUND, ttls.remove(revocation.getID()) == null);
                long mainRevision = revision + 1;
                var keys = keysAt(revision).values().stream()
                        .filter(kv -> kv.getLease() == revocation.getID())
                        .map(KeyValue::getKey)
                        .toList();
                keys.forEach(key -> addDeleteEvent(key, mainRevision));
                revision = keys.isEmpty() ? revision : mainRevision;
                yield LeaseRevokeResponse.newBuilder()
                        .setHeader(header(memberId))
                        .build();
            }
            default -> throw new IllegalArgumentException("not a request: " + request);
        };
    }

    // Keys

    Map<ByteString, KeyValue> keysAt(long atRevision) {
        if (atRevision >= revision) {
            return current;
        }
        var keys = new TreeMap<ByteString, KeyValue>(ByteString.unsignedLexicographicalComparator());
        for (var event : events) {
            if (event.getKv().getModRevision() > atRevision) {
                break;
            }
            applyEvent(keys, event);
        }
        return keys;
    }

    private static void applyEvent(Map<ByteString, KeyValue> keys, Event event) {
        if (event.getType() == Event.EventType.PUT) {
            keys.put(event.getKv().getKey(), event.getKv());
        } else {
            keys.remove(event.getKv().getKey());
        }
    }

    private void add(Event.Builder event) {
        events.add(event.build());
        applyEvent(current, events.getLast());
    }

    private void check(PutRequest put) {
        refuseIf(Refusal.LEASE_NOT_FOUND, put.getLease() != 0 && !ttls.containsKey(put.getLease()));
        refuseIf(
                Refusal.KEY_NOT_FOUND,
                (put.getIgnoreValue() || put.getIgnoreLease())
                        && !keysAt(revision).containsKey(put.getKey()));
    }

    private void put(PutRequest put) {
        var previous = keysAt(revision).getOrDefault(put.getKey(), KeyValue.getDefaultInstance());
        add(Event.newBuilder()
                .setKv(KeyValue.newBuilder()
                        .setKey(put.getKey())
                        .setValue(put.getIgnoreValue() ? previous.getValue() : put.getValue())
                        .setLease(put.getIgnoreLease() ? previous.getLease() : put.getLease())
                        .setCreateRevision(previous.getVersion() == 0 ? revision : previous.getCreateRevision())
                        .setModRevision(revision)
                        .setVersion(previous.getVersion() + 1)));
    }

    private int delete(DeleteRangeRequest delete, long mainRevision) {
        var range = new Keyspace.Range(delete.getKey(), delete.getRangeEnd());
        var keys = keysAt(mainRevision).keySet().stream().filter(range::covers).toList();
        keys.forEach(key -> addDeleteEvent(key, mainRevision));
        return keys.size();
    }

    private void addDeleteEvent(ByteString key, long mainRevision) {
        add(Event.newBuilder()
                .setType(Event.EventType.DELETE)
                .setKv(KeyValue.newBuilder().setKey(key).setModRevision(mainRevision)));
    }

    private RangeResponse range(long memberId, RangeRequest request) {
        refuseIf(Refusal.FUTURE_REVISION, request.getRevision() > revision);
        refuseIf(Refusal.COMPACTED, request.getRevision() > 0 && request.getRevision() < compactedRevision);
        var range = new Keyspace.Range(request.getKey(), request.getRangeEnd());
        var matches = keysAt(request.getRevision() > 0 ? request.getRevision() : revision).values().stream()
                .filter(kv -> range.covers(kv.getKey()))
                .toList();
        return RangeResponse.newBuilder()
                .setHeader(header(memberId))
                .addAllKvs(matches)
                .setCount(matches.size())
                .build();
    }

    // Transactions

    private TxnResponse txn(long memberId, TxnRequest txn) {
        boolean succeeded = comparesSucceed(txn);
        var ops = succeeded ? txn.getSuccessList() : txn.getFailureList();
        ops.forEach(this::check);
        long eventsBefore = events.size();
        revision++;
        var responses = new ArrayList<ResponseOp>();
        ops.forEach(op -> responses.add(run(memberId, op)));
        if (eventsBefore == events.size()) {
            revision--;
        }
        return TxnResponse.newBuilder()
                .setHeader(header(memberId))
                .setSucceeded(succeeded)
                .addAllResponses(responses)
                .build();
    }

    private void check(RequestOp op) {
        if (op.hasRequestPut()) {
            check(op.getRequestPut());
        }
        if (op.hasRequestRange()) {
            refuseIf(Refusal.FUTURE_REVISION, op.getRequestRange().getRevision() > revision);
        }
    }

    private ResponseOp run(long memberId, RequestOp op) {
        return switch (op.getRequestCase()) {
            case REQUEST_PUT -> {
                put(op.getRequestPut());
                yield ResponseOp.newBuilder()
                        .setResponsePut(PutResponse.getDefaultInstance())
                        .build();
            }
            case REQUEST_DELETE_RANGE -> {
                delete(op.getRequestDeleteRange(), revision);
                yield ResponseOp.newBuilder()
                        .setResponseDeleteRange(DeleteRangeResponse.getDefaultInstance())
                        .build();
            }
            // Inner transactions do nothing here.
            case REQUEST_TXN ->
                ResponseOp.newBuilder()
                        .setResponseTxn(TxnResponse.getDefaultInstance())
                        .build();
            case REQUEST_RANGE ->
                ResponseOp.newBuilder()
                        .setResponseRange(range(
                                memberId,
                                op.getRequestRange().toBuilder().setRevision(0).build()))
                        .build();
            case REQUEST_NOT_SET -> throw toException(Refusal.KEY_NOT_FOUND);
        };
    }

    /// Only what counters need is compared; everything else holds.
    private boolean comparesSucceed(TxnRequest txn) {
        return txn.getCompareList().stream()
                .filter(compare -> compare.getTarget() == Compare.CompareTarget.MOD
                        && compare.getResult() == Compare.CompareResult.EQUAL)
                .allMatch(compare -> keysAt(revision)
                                .getOrDefault(compare.getKey(), KeyValue.getDefaultInstance())
                                .getModRevision()
                        == compare.getModRevision());
    }

    private static void refuseIf(Refusal error, boolean condition) {
        if (condition) {
            throw toException(error);
        }
    }

    private static StatusRuntimeException toException(Refusal error) {
        return error.status().asRuntimeException();
    }
}
