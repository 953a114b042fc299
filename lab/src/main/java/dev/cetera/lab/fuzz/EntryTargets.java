package dev.cetera.lab.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.apply.ApplyResult;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.Members;
import dev.cetera.lab.fuzz.FuzzTarget.Budget;
import dev.cetera.mvcc.Outcome;
import dev.cetera.raft.ConfChange;
import dev.cetera.raft.ConfChangeV2;
import dev.cetera.raft.EntryType;
import dev.cetera.raftpb.RaftCodec;
import java.io.IOException;
import java.util.List;
import java.util.Set;

/// The fuzz target for raft entries, and sample requests that other targets use as seeds.
final class EntryTargets {
    private EntryTargets() {}

    /// Returns a target that applies raft entries of all types. The resulting state must survive a restart.
    static FuzzTarget entries() {
        var bundle = new Bundle(List.of());
        for (var request : requests()) {
            bundle = bundle.withPart("n", request.toByteArray());
        }
        for (var request : v2Requests()) {
            bundle = bundle.withPart("n", request.toByteArray());
        }
        for (var change : confChanges()) {
            bundle = bundle.withPart("c", RaftCodec.encode(change));
        }
        var joint = new ConfChangeV2(
                ConfChangeV2.Transition.AUTO,
                List.of(new ConfChangeV2.Single(ConfChange.Type.REMOVE_NODE, 3)),
                "context".getBytes(UTF_8));
        bundle = bundle.withPart("d", RaftCodec.encode(joint)).withPart("n", new byte[0]);
        return FuzzTarget.of("entries", List.of(bundle.pack()), Set.of(IOException.class), EntryTargets::applyEntries)
                .withMutations(
                        Bundle.mutatingPart(ProtoMutation.INSTANCE), Bundle.mutatingPart(EntryTargets::mutateContext))
                .withBudget(new Budget(64L << 20, 400, 4_000));
    }

    /// Mutates the JSON context of a conf change. Any other entry gets a protobuf mutation.
    private static byte[] mutateContext(byte[] entry, java.util.Random random) {
        int begin = 0;
        while (begin < entry.length && entry[begin] != '{') {
            begin++;
        }
        if (begin == entry.length || begin == 0) {
            return ProtoMutation.INSTANCE.apply(entry, random);
        }
        try {
            var change = RaftCodec.decodeConfChange(entry);
            return RaftCodec.encode(new ConfChange(
                    change.id(),
                    change.type(),
                    change.nodeId(),
                    JsonMutation.INSTANCE.apply(change.context(), random)));
        } catch (dev.cetera.raftpb.MalformedException e) {
            return ProtoMutation.INSTANCE.apply(entry, random);
        }
    }

    static List<InternalRaftRequest> requests() {
        var key = ByteString.copyFromUtf8("k1");
        var end = ByteString.copyFromUtf8("k9");
        var put = PutRequest.newBuilder()
                .setKey(key)
                .setValue(ByteString.copyFromUtf8("v"))
                .setLease(7)
                .setPrevKv(true);
        var delete = DeleteRangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("x"))
                .setRangeEnd(end);
        var range = RangeRequest.newBuilder()
                .setKey(key)
                .setRangeEnd(end)
                .setLimit(5)
                .setSortOrder(RangeRequest.SortOrder.DESCEND)
                .setSortTarget(RangeRequest.SortTarget.VALUE)
                .setMinModRevision(1);
        var compare = Compare.newBuilder()
                .setKey(key)
                .setRangeEnd(end)
                .setTarget(Compare.CompareTarget.VERSION)
                .setResult(Compare.CompareResult.GREATER)
                .setVersion(0);
        var inner = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestPut(put.clone().setKey(end)))
                .addFailure(RequestOp.newBuilder().setRequestRange(range));
        var txn = TxnRequest.newBuilder()
                .addCompare(compare)
                .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                .addSuccess(RequestOp.newBuilder().setRequestRange(range))
                .addSuccess(RequestOp.newBuilder().setRequestTxn(inner))
                .addFailure(RequestOp.newBuilder().setRequestDeleteRange(delete));
        var grant = LeaseGrantRequest.newBuilder().setID(7).setTTL(60);
        var alarm = AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                .setMemberID(1)
                .setAlarm(AlarmType.NONE);
        var request = InternalRaftRequest.newBuilder().setID(77);
        return List.of(
                request.clone().setLeaseGrant(grant).build(),
                request.clone().setLeaseGrant(grant.clone().setID(8)).build(),
                request.clone().setPut(put).build(),
                request.clone()
                        .setPut(put.clone().setKey(ByteString.copyFromUtf8("k2")))
                        .build(),
                request.clone().setTxn(txn).build(),
                request.clone().setDeleteRange(delete.setPrevKv(true)).build(),
                request.clone().setAlarm(alarm).build(),
                request.clone()
                        .setCompaction(
                                CompactionRequest.newBuilder().setRevision(3).setPhysical(true))
                        .build(),
                request.clone()
                        .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(8))
                        .build());
    }

    static List<Request> v2Requests() {
        var put = Request.newBuilder()
                .setID(5)
                .setMethod("PUT")
                .setPath("/1/a/b")
                .setVal("value")
                .setExpiration(1_600_000_000_000_000_000L)
                .setDir(false)
                .setPrevValue("")
                .setPrevIndex(0);
        return List.of(
                put.build(),
                put.clone().setPath("/1/dir").setDir(true).setVal("").build(),
                put.clone()
                        .setPath("/1/a/b")
                        .setPrevExist(true)
                        .setRefresh(true)
                        .build(),
                put.clone()
                        .setMethod("POST")
                        .setPath("/1/queue")
                        .setExpiration(0)
                        .build(),
                put.clone()
                        .setMethod("PUT")
                        .setPrevIndex(3)
                        .setPrevValue("value")
                        .build(),
                put.clone()
                        .setMethod("DELETE")
                        .setPath("/1/dir")
                        .setRecursive(true)
                        .build(),
                put.clone()
                        .setMethod("QGET")
                        .setPath("/1")
                        .setRecursive(true)
                        .setSorted(true)
                        .build(),
                put.clone()
                        .setMethod("SYNC")
                        .setTime(1_500_000_000_000_000_000L)
                        .build(),
                Members.publish(6, 1, new Member.Attributes("m<1>", List.of("http://h1:2379"))));
    }

    private static List<ConfChange> confChanges() {
        return List.of(
                Members.add(1, Member.of(2, List.of("http://h2:2380"), "")),
                Members.add(2, Member.of(3, List.of("http://h3:2380"), "")),
                Members.update(3, 2, List.of("http://h2:2390", "http://h2:2391")),
                Members.remove(4, 2));
    }

    private static String applyEntries(byte[] input) throws IOException {
        try (var stateMachineFixture = StateMachineFixture.fresh()) {
            var lastLabel = "nothing";
            for (var part : Bundle.unpack(input).parts()) {
                var type = switch (part.name()) {
                    case "c" -> EntryType.CONF_CHANGE;
                    case "d" -> EntryType.CONF_CHANGE_V2;
                    default -> EntryType.NORMAL;
                };
                lastLabel = label(stateMachineFixture.apply(type, part.bytes()));
            }
            stateMachineFixture.requireRestorable();
            return lastLabel;
        }
    }

    private static String label(ApplyResult applied) {
        var name = applied.getClass().getSimpleName();
        return applied instanceof ApplyResult.Request request
                        && request.outcome() instanceof Outcome.Refused<?>(var reason)
                ? name + " " + reason
                : name;
    }
}
