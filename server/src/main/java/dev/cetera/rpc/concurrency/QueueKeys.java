package dev.cetera.rpc.concurrency;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeRequest.SortOrder;
import dev.cetera.api.etcdserverpb.RangeRequest.SortTarget;
import dev.cetera.api.etcdserverpb.RequestOp;
import java.nio.charset.StandardCharsets;

/// The key layout of a lock or an election. Each key is the name, a slash and the contender's lease ID. The key with
/// the lowest create revision is the owner.
final class QueueKeys {
    private QueueKeys() {}

    static ByteString prefix(ByteString name) {
        return name.concat(ByteString.copyFromUtf8("/"));
    }

    /// Returns a contender's key, which ends in the lease ID as signed hexadecimal.
    static ByteString of(ByteString name, long lease) {
        return prefix(name).concat(ByteString.copyFrom(Long.toString(lease, 16), StandardCharsets.US_ASCII));
    }

    /// Returns the range end of a prefix. `prefix` ends in a slash, so its last byte can be incremented.
    static ByteString rangeEnd(ByteString prefix) {
        int last = prefix.size() - 1;
        return prefix.substring(0, last).concat(ByteString.copyFrom(new byte[] {(byte) (prefix.byteAt(last) + 1)}));
    }

    /// Returns a request for the key with the lowest create revision, which is the owner's.
    static RangeRequest firstCreated(ByteString name) {
        return singleKeyRange(name, SortOrder.ASCEND).build();
    }

    /// Returns a request for the last key created before a revision.
    static RangeRequest lastCreatedBefore(ByteString name, long revision) {
        return singleKeyRange(name, SortOrder.DESCEND)
                .setMaxCreateRevision(revision - 1)
                .build();
    }

    private static RangeRequest.Builder singleKeyRange(ByteString name, SortOrder order) {
        var prefix = prefix(name);
        return RangeRequest.newBuilder()
                .setKey(prefix)
                .setRangeEnd(rangeEnd(prefix))
                .setLimit(1)
                .setSortOrder(order)
                .setSortTarget(SortTarget.CREATE);
    }

    static RangeRequest key(ByteString key) {
        return RangeRequest.newBuilder().setKey(key).build();
    }

    static Compare createdAt(ByteString key, long revision) {
        return Compare.newBuilder()
                .setResult(Compare.CompareResult.EQUAL)
                .setTarget(Compare.CompareTarget.CREATE)
                .setKey(key)
                .setCreateRevision(revision)
                .build();
    }

    /// Returns a compare that succeeds if the key's mod revision equals `revision`.
    static Compare modifiedAt(ByteString key, long revision) {
        return Compare.newBuilder()
                .setResult(Compare.CompareResult.EQUAL)
                .setTarget(Compare.CompareTarget.MOD)
                .setKey(key)
                .setModRevision(revision)
                .build();
    }

    static RequestOp op(RangeRequest range) {
        return RequestOp.newBuilder().setRequestRange(range).build();
    }

    static RequestOp put(ByteString key, ByteString value, long lease) {
        var put = PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease);
        return RequestOp.newBuilder().setRequestPut(put).build();
    }

    /// Returns a put that rewrites an existing key with its current value and lease.
    static RequestOp touch(ByteString key) {
        var put = PutRequest.newBuilder().setKey(key).setIgnoreValue(true).setIgnoreLease(true);
        return RequestOp.newBuilder().setRequestPut(put).build();
    }

    static RequestOp delete(ByteString key) {
        var delete = DeleteRangeRequest.newBuilder().setKey(key);
        return RequestOp.newBuilder().setRequestDeleteRange(delete).build();
    }
}
