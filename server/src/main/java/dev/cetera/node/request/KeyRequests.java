package dev.cetera.node.request;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.CompactionResponse;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.apply.Ranges;
import dev.cetera.apply.StateMachine;
import dev.cetera.auth.Rights;
import dev.cetera.loop.Time;
import dev.cetera.mvcc.Listing;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.Store;
import dev.cetera.node.Answer;
import dev.cetera.node.LongAnswer;
import dev.cetera.node.LongWork;
import dev.cetera.node.RangeAnswer;
import dev.cetera.node.apply.SlowRequests;
import dev.cetera.node.spi.Meters;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/// Reads and changes of keys. Shared: it has no state.
final class KeyRequests {
    /// Lists of more keys than this are read by a worker. The caller's thread may be an event loop, on which
    /// heartbeats run too, and a value may have megabytes; the way to a worker costs about as much as reading so
    /// few small ones.
    private static final long LIST_IN_PLACE_KEYS = 16;

    /// What the heap needs for each key that is deleted, until watchers and the file have it, roughly.
    private static final long DELETED_KEY_BYTES = 450;

    /// As a quarter of the heap can hold: the rest is for all else, and for the next deletion.
    private static final long MOST_DELETED = Runtime.getRuntime().maxMemory() / 4 / DELETED_KEY_BYTES;

    private final StateMachine machine;
    private final Store store;
    private final Requests requests;
    private final LongWork work;
    private final Time time;
    private final Meters meters;
    private final long mostDeleted;

    /// As below, with what the heap allows.
    KeyRequests(StateMachine machine, Requests requests, LongWork work, Time time, Meters meters) {
        this(machine, requests, work, time, meters, MOST_DELETED);
    }

    /// @param mostDeleted keys that one request may delete
    KeyRequests(StateMachine machine, Requests requests, LongWork work, Time time, Meters meters, long mostDeleted) {
        this.machine = machine;
        this.store = machine.store();
        this.requests = requests;
        this.work = work;
        this.time = time;
        this.meters = meters;
        this.mostDeleted = mostDeleted;
    }

    void range(Door door, RangeRequest request, Answer<RangeAnswer> answer) {
        long began = time.nanos();
        var told = new Answer<RangeAnswer>() {
            @Override
            public void done(RangeAnswer found) {
                answer.done(found);
                meters.ranged();
                long slow = slowNanos(began);
                if (slow > 0) {
                    SlowRequests.tellOfSlowRange(slow, request, found);
                }
            }

            @Override
            public void refused(Refusal why) {
                answer.refused(why);
                long slow = slowNanos(began);
                if (slow > 0) {
                    SlowRequests.tellOfSlowRange(slow, request, why);
                }
            }
        };
        if (request.getSerializable()) {
            read(door, request, told);
        } else {
            requests.afterLinearization(told, () -> read(door, request, told));
        }
    }

    /// What a read has taken that began then, when that is worth a line; else 0.
    private long slowNanos(long began) {
        long took = time.nanos() - began;
        if (!SlowRequests.isSlow(took)) {
            return 0;
        }
        meters.requestSlow();
        return took;
    }

    private void read(Door door, RangeRequest request, Answer<RangeAnswer> answer) {
        var rights = door.rights();
        var refusal = door.refuses(rights, needs -> needs.range(request));
        if (refusal != null) {
            answer.refused(refusal);
        } else if (mayBeBig(request)) {
            work.later(answer, () -> readNow(door, rights, request, answer));
        } else {
            work.now(answer, () -> readNow(door, rights, request, answer));
        }
    }

    private static boolean mayBeBig(RangeRequest request) {
        if (request.getRangeEnd().isEmpty()) {
            return false;
        }
        if (request.getRevision() > 0) {
            return true; // how many keys there were in the past only a walk through all of the range can tell
        }
        long most = Ranges.mostRead(request);
        return !request.getCountOnly() && (most == 0 || most > LIST_IN_PLACE_KEYS);
    }

    private static boolean isList(RangeRequest request) {
        return !request.getRangeEnd().isEmpty() && !request.getCountOnly();
    }

    private void readNow(Door door, Rights under, RangeRequest request, Answer<RangeAnswer> answer) throws IOException {
        if (isList(request) && Ranges.isInKeyOrder(request)) {
            list(door, under, request, answer);
            return;
        }
        var share = machine.room().share(1);
        switch (machine.read(request, share)) {
            case Outcome.Done<Ranges.Ranged>(var found) -> {
                var held = share.isLong() && !found.kvs().isEmpty() ? timed(new HeldList(found.kvs(), share)) : null;
                if (held == null) {
                    share.close();
                }
                var list = new RangeAnswer(
                        found.revision(), held == null ? found.kvs() : List.of(), held, found.more(), found.count());
                door.leave(under, needs -> needs.range(request), held == null ? answer : orClosed(answer, held), list);
            }
            case Outcome.Refused<Ranges.Ranged>(var why) -> {
                share.close();
                answer.refused(why);
            }
        }
    }

    /// Keeps nothing in memory of what turns out to be long.
    private void list(Door door, Rights under, RangeRequest request, Answer<RangeAnswer> answer) throws IOException {
        switch (Ranges.list(store, request, store.limits().listedBytes())) {
            case Outcome.Done<Listing>(var found) -> {
                var whole = found.whole();
                var rest = whole == null ? timed(new StoredList(found, work)) : null;
                var list = new RangeAnswer(
                        found.revision(), whole == null ? List.of() : whole, rest, found.more(), found.count());
                door.leave(under, needs -> needs.range(request), rest == null ? answer : orClosed(answer, rest), list);
            }
            case Outcome.Refused<Listing>(var why) -> answer.refused(why);
        }
    }

    private LongAnswer timed(LongAnswer list) {
        return new TimedAnswer(list, time, time.nanos());
    }

    private static Answer<RangeAnswer> orClosed(Answer<RangeAnswer> answer, LongAnswer rest) {
        return new Answer<>() {
            @Override
            public void done(RangeAnswer value) {
                answer.done(value);
            }

            @Override
            public void refused(Refusal why) {
                rest.close();
                answer.refused(why);
            }
        };
    }

    void put(Door door, PutRequest request, Answer<PutResponse> answer) {
        requests.propose(door, InternalRaftRequest.newBuilder().setPut(request), PutResponse.class, answer);
    }

    void deleteRange(Door door, DeleteRangeRequest request, Answer<DeleteRangeResponse> answer) {
        var change = InternalRaftRequest.newBuilder().setDeleteRange(request);
        propose(door, change, deletedBy(request), DeleteRangeResponse.class, answer);
    }

    void txn(Door door, TxnRequest request, Answer<TxnResponse> answer) {
        if (!readsOnly(request)) {
            change(door, request, answer);
        } else if (isSerializable(request)) {
            read(door, request, answer);
        } else {
            requests.afterLinearization(answer, () -> read(door, request, answer));
        }
    }

    /// Go members at which no client waits leave out the ranges that stand in a transaction itself, and so make the
    /// changes of one that all others refuse for a revision that can't be read. Such a one must not get into the
    /// log.
    private void change(Door door, TxnRequest request, Answer<TxnResponse> answer) {
        if (operations(request).allMatch(op -> op.getRequestRange().getRevision() == 0)) {
            propose(door, request, answer);
            return;
        }
        requests.afterLinearization(
                answer,
                () -> door.enter(
                        needs -> needs.txn(request),
                        answer,
                        () -> work.later(answer, () -> proposeReadable(door, request, answer))));
    }

    private void proposeReadable(Door door, TxnRequest request, Answer<TxnResponse> answer) throws IOException {
        var refusal = machine.refusesRanges(request);
        if (refusal == null) {
            propose(door, request, answer);
        } else {
            answer.refused(refusal);
        }
    }

    private void propose(Door door, TxnRequest request, Answer<TxnResponse> answer) {
        var change = InternalRaftRequest.newBuilder().setTxn(spelledOut(request));
        propose(door, change, deletedBy(request), TxnResponse.class, answer);
    }

    /// An entry whose deletions no memory can hold would end every member, and again at each start.
    ///
    /// @param deleted keys that it deletes at most
    private <T extends Message> void propose(
            Door door, InternalRaftRequest.Builder request, long deleted, Class<T> type, Answer<T> answer) {
        if (deleted <= mostDeleted) {
            requests.propose(door, request, type, answer);
        } else {
            // Who may not delete them is told that, and not how many there are.
            requests.enter(
                    door, needs -> needs.request(request), answer, _ -> answer.refused(Refusal.REQUEST_TOO_LARGE));
        }
    }

    private long deletedBy(TxnRequest request) {
        return Math.max(deletedBy(request.getSuccessList()), deletedBy(request.getFailureList()));
    }

    private long deletedBy(List<RequestOp> branch) {
        long sum = 0;
        for (var op : branch) {
            sum += op.hasRequestDeleteRange()
                    ? deletedBy(op.getRequestDeleteRange())
                    : deletedBy(op.getRequestTxn()); // an empty one if it is none
        }
        return sum;
    }

    private long deletedBy(DeleteRangeRequest request) {
        var end = request.getRangeEnd();
        return end.isEmpty() ? 1 : store.view().count(request.getKey().toByteArray(), end.toByteArray());
    }

    /// With all that its comparisons are to compare with. JSON leaves a zero out, and a client may forget the
    /// target, which then is the version. To members of etcd 3.2, which know no nested transactions, a comparison
    /// without a value for its target is always equal, and to all others it is with zero.
    static TxnRequest spelledOut(TxnRequest request) {
        TxnRequest.Builder whole = null;
        for (int i = 0; i < request.getCompareCount(); i++) {
            if (!isSpelledOut(request.getCompare(i))) {
                whole = whole == null ? request.toBuilder() : whole;
                var compare = whole.getCompareBuilder(i);
                switch (compare.getTarget()) {
                    case VERSION -> compare.setVersion(0);
                    case CREATE -> compare.setCreateRevision(0);
                    case MOD -> compare.setModRevision(0);
                    case VALUE -> compare.setValue(ByteString.EMPTY);
                    case LEASE -> compare.setLease(0);
                    case UNRECOGNIZED -> {}
                }
            }
        }
        return whole == null ? request : whole.build();
    }

    private static boolean isSpelledOut(Compare compare) {
        return switch (compare.getTarget()) {
            case VERSION -> compare.hasVersion();
            case CREATE -> compare.hasCreateRevision();
            case MOD -> compare.hasModRevision();
            case VALUE -> compare.hasValue();
            case LEASE -> compare.hasLease();
            case UNRECOGNIZED -> true;
        };
    }

    private static boolean readsOnly(TxnRequest request) {
        return operations(request).allMatch(RequestOp::hasRequestRange);
    }

    /// One that only compares says nothing of how old the answer may be, and so it must be of now.
    private static boolean isSerializable(TxnRequest request) {
        return operations(request).findAny().isPresent()
                && operations(request).allMatch(op -> op.getRequestRange().getSerializable());
    }

    private static Stream<RequestOp> operations(TxnRequest request) {
        return Stream.concat(request.getSuccessList().stream(), request.getFailureList().stream());
    }

    private void read(Door door, TxnRequest request, Answer<TxnResponse> answer) {
        long began = time.nanos();
        var rights = door.rights();
        door.enter(
                needs -> needs.txn(request),
                answer,
                () -> work.later(answer, () -> readNow(door, rights, request, began, answer)));
    }

    private void readNow(Door door, Rights under, TxnRequest request, long began, Answer<TxnResponse> answer)
            throws IOException {
        switch (machine.read(request)) {
            case Outcome.Done<TxnResponse>(var response) -> {
                door.leave(under, needs -> needs.txn(request), answer, response);
                meters.transacted(response.getResponsesCount());
                long slow = slowNanos(began);
                if (slow > 0) {
                    SlowRequests.tellOfSlowTxn(slow, request, response);
                }
            }
            case Outcome.Refused<TxnResponse>(var why) -> answer.refused(why);
        }
    }

    void compact(Door door, CompactionRequest request, Answer<CompactionResponse> answer) {
        requests.propose(
                door, InternalRaftRequest.newBuilder().setCompaction(request), CompactionResponse.class, answer);
    }

    void linearize(Answer<Long> answer) {
        requests.afterLinearization(answer, () -> answer.done(store.view().revision()));
    }
}
