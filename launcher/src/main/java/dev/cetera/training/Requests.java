package dev.cetera.training;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchRequest;

/// The requests of a [Workload]: for plain keys, and for objects as kube-apiserver stores them. Stateless.
final class Requests {
    private static final int KEYS = 5_000;
    private static final int OBJECTS = 200;
    private static final int PAGE_KEYS = 20;

    private static final String PREFIX = "/registry/pods/";
    private static final ByteString PREFIX_START = ByteString.copyFromUtf8(PREFIX);
    private static final ByteString PREFIX_END = ByteString.copyFromUtf8("/registry/pods0");
    private static final ByteString VALUE = ByteString.copyFrom(new byte[256]);
    private static final ByteString OBJECT = ByteString.copyFrom(new byte[2_000]);

    private Requests() {}

    private static ByteString key(int number) {
        return ByteString.copyFromUtf8(Integer.toString(10_000_000 + number % KEYS));
    }

    private static ByteString objectKey(int number) {
        return ByteString.copyFromUtf8(PREFIX + "default/pod-" + number % OBJECTS);
    }

    static PutRequest put(int number) {
        return PutRequest.newBuilder().setKey(key(number)).setValue(VALUE).build();
    }

    static RangeRequest get(int number, boolean serializable) {
        return RangeRequest.newBuilder()
                .setKey(number % 2 == 0 ? key(number) : objectKey(number))
                .setSerializable(serializable)
                .build();
    }

    static DeleteRangeRequest delete(int number) {
        return DeleteRangeRequest.newBuilder().setKey(key(number)).build();
    }

    /// Returns a transaction that writes an object. Most succeed; the others create the object only if it is absent.
    static TxnRequest update(int number, long lease) {
        var put = PutRequest.newBuilder().setKey(objectKey(number)).setValue(OBJECT);
        return conditional(
                number,
                RequestOp.newBuilder().setRequestPut(put.setLease(number % 8 == 0 ? lease : 0)),
                number % 7 == 0);
    }

    static TxnRequest deleteObject(int number) {
        var delete = DeleteRangeRequest.newBuilder().setKey(objectKey(number));
        return conditional(number, RequestOp.newBuilder().setRequestDeleteRange(delete), false);
    }

    private static TxnRequest conditional(int number, RequestOp.Builder change, boolean ifAbsent) {
        return TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(objectKey(number))
                        .setTarget(Compare.CompareTarget.MOD)
                        .setResult(ifAbsent ? Compare.CompareResult.EQUAL : Compare.CompareResult.LESS)
                        .setModRevision(ifAbsent ? 0 : Integer.MAX_VALUE))
                .addSuccess(change)
                .addFailure(RequestOp.newBuilder()
                        .setRequestRange(RangeRequest.newBuilder().setKey(objectKey(number))))
                .build();
    }

    /// Returns a request for one page of the objects.
    ///
    /// @param revision 0 for the first page
    static RangeRequest page(int number, long revision) {
        return RangeRequest.newBuilder()
                .setKey(revision == 0 ? PREFIX_START : objectKey(number))
                .setRangeEnd(PREFIX_END)
                .setLimit(PAGE_KEYS)
                .setRevision(revision)
                .build();
    }

    /// Returns a request whose response is large enough to be sent in chunks.
    static RangeRequest allObjects() {
        return RangeRequest.newBuilder()
                .setKey(PREFIX_START)
                .setRangeEnd(PREFIX_END)
                .build();
    }

    static RangeRequest count() {
        return RangeRequest.newBuilder()
                .setKey(PREFIX_START)
                .setRangeEnd(PREFIX_END)
                .setCountOnly(true)
                .build();
    }

    static WatchRequest watchObjects(long startRevision) {
        return WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(PREFIX_START)
                        .setRangeEnd(PREFIX_END)
                        .setStartRevision(startRevision)
                        .setPrevKv(true)
                        .setProgressNotify(true))
                .build();
    }

    static WatchRequest watchKey(int number) {
        return WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(key(number)))
                .build();
    }
}
