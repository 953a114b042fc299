package dev.cetera.rpc.concurrency;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event.EventType;
import dev.cetera.rpc.concurrency.InProcessClient.Outcome;
import dev.cetera.rpc.concurrency.InProcessClient.Watch;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/// A contender for a lock or for leadership. It puts its key and waits until all keys created earlier are deleted,
/// watching only its immediate predecessor at a time. A contender that gives up deletes its key.
///
/// A client that gave up may retry with the same lease, on this member or another, and the same key then represents the
/// new call. Each call therefore writes the key, deletes it only if it has not been written since, and succeeds only if
/// it was the last writer.
///
/// Guarded by its own lock, because the client may cancel at any time. Its own steps run sequentially.
final class QueueWaiter {
    /// What to do with the value of an existing key for the same lease. That key then represents this contender.
    enum Existing {
        KEEP,
        REPLACE
    }

    /// The parameters of an acquisition.
    ///
    /// @param lease the lease that the key is attached to
    /// @param ownsLease whether the client supplied the lease, in which case it may have called before and may
    ///     retry
    /// @param lost the error to report if the key is deleted during the wait
    record AcquireRequest(
            ByteString name, long lease, boolean ownsLease, ByteString value, Existing existing, String lost) {
        ByteString key() {
            return QueueKeys.of(name, lease);
        }
    }

    /// The result of a successful acquisition.
    ///
    /// @param revision the create revision of the key
    /// @param entered the header of the response that wrote the key
    /// @param checked the header of the response that showed no earlier key
    record Acquired(ByteString key, long revision, ResponseHeader entered, ResponseHeader checked) {}

    private final InProcessClient calls;
    private final AcquireRequest acquireRequest;
    private final Outcome<Acquired> outcome;

    // State of the sequential steps
    /// The create revision of the key, which is its position in the queue.
    private long revision;
    /// The header of the response in which this call wrote the key.
    private ResponseHeader entered = ResponseHeader.getDefaultInstance();

    @GuardedBy("this")
    private @Nullable Watch waiting;

    @GuardedBy("this")
    private boolean cancelled;

    QueueWaiter(InProcessClient calls, AcquireRequest acquireRequest, Outcome<Acquired> outcome) {
        this.calls = calls;
        this.acquireRequest = acquireRequest;
        this.outcome = outcome;
    }

    void begin() {
        var key = acquireRequest.key();
        var owner = QueueKeys.op(QueueKeys.first(acquireRequest.name()));
        var put = QueueKeys.put(key, acquireRequest.value(), acquireRequest.lease());
        var request = TxnRequest.newBuilder()
                .addCompare(QueueKeys.createdAt(key, 0))
                .addSuccess(put)
                .addSuccess(owner)
                .addFailure(QueueKeys.op(QueueKeys.key(key)))
                .addFailure(owner)
                .addFailure(acquireRequest.existing() == Existing.REPLACE ? put : QueueKeys.touch(key))
                .build();
        calls.txn(request, new Outcome<>(this::onKeyWritten, outcome.failed()));
    }

    /// Stops waiting, because the client has cancelled.
    void cancel() {
        Watch stopped;
        synchronized (this) {
            cancelled = true;
            stopped = waiting;
            waiting = null;
        }
        if (stopped != null) {
            stopped.stop();
            deleteKey();
        }
    }

    private synchronized boolean isCancelled() {
        return cancelled;
    }

    /// Handles the result of writing the key. A cancelled call keeps an existing key that owns the lock if the
    /// client supplied the lease, because another call with that lease may have reported success. In all other
    /// cases it deletes the key.
    private void onKeyWritten(TxnResponse done) {
        entered = done.getHeader();
        revision = done.getSucceeded()
                ? entered.getRevision()
                : done.getResponses(0).getResponseRange().getKvs(0).getCreateRevision();
        var owner = done.getResponses(1).getResponseRange();
        boolean isOwner = owner.getKvsCount() == 0 || owner.getKvs(0).getCreateRevision() == revision;
        boolean mayBeHeldByOtherCall = isOwner && acquireRequest.ownsLease() && !done.getSucceeded();
        if (isCancelled() && !mayBeHeldByOtherCall) {
            deleteKey();
        } else if (isOwner) {
            succeed(entered);
        } else {
            checkPredecessor();
        }
    }

    private void succeed(ResponseHeader checked) {
        outcome.done().accept(new Acquired(acquireRequest.key(), revision, entered, checked));
    }

    /// Reads the predecessor and this contender's own key in one transaction.
    private void checkPredecessor() {
        var request = TxnRequest.newBuilder()
                .addSuccess(QueueKeys.op(QueueKeys.lastBefore(acquireRequest.name(), revision)))
                .addSuccess(QueueKeys.op(QueueKeys.key(acquireRequest.key())))
                .build();
        calls.txn(request, new Outcome<>(this::onPredecessorChecked, this::fail));
    }

    private void onPredecessorChecked(TxnResponse seen) {
        if (isCancelled()) {
            deleteKey();
            return;
        }
        var before = seen.getResponses(0).getResponseRange();
        var own = seen.getResponses(1).getResponseRange();
        if (own.getKvsCount() == 0 || own.getKvs(0).getCreateRevision() != revision) {
            lost();
        } else if (before.getKvsCount() > 0) {
            await(before.getKvs(0).getKey(), seen.getHeader().getRevision());
        } else if (own.getKvs(0).getModRevision() == entered.getRevision()) {
            succeed(seen.getHeader());
        } else {
            claim();
        }
    }

    /// Rewrites the key after another call has written it, because that call may be about to delete it.
    private void claim() {
        var key = acquireRequest.key();
        var request = TxnRequest.newBuilder()
                .addCompare(QueueKeys.createdAt(key, revision))
                .addSuccess(QueueKeys.touch(key))
                .build();
        calls.txn(
                request,
                new Outcome<>(
                        done -> {
                            if (done.getSucceeded()) {
                                succeed(done.getHeader());
                            } else {
                                lost();
                            }
                        },
                        this::fail));
    }

    private void await(ByteString key, long from) {
        var createRequest = WatchCreateRequest.newBuilder().setKey(key).setStartRevision(from);
        var started = calls.watch(createRequest, this::onWatchResponse, this::watchEnded);
        boolean alreadyCancelled;
        synchronized (this) {
            alreadyCancelled = cancelled;
            waiting = alreadyCancelled ? null : started;
        }
        if (alreadyCancelled) {
            started.stop();
            deleteKey();
        } else {
            started.next();
        }
    }

    private void onWatchResponse(WatchResponse response) {
        boolean deleted = response.getEventsList().stream().anyMatch(event -> event.getType() == EventType.DELETE);
        Watch active;
        synchronized (this) {
            active = waiting;
            if (deleted) {
                waiting = null;
            }
        }
        if (active == null) {
            return; // the client has cancelled
        }
        if (deleted) {
            active.stop();
            checkPredecessor();
        } else {
            active.next();
        }
    }

    private void watchEnded(Status why) {
        synchronized (this) {
            waiting = null;
            if (cancelled) {
                return;
            }
        }
        fail(why);
    }

    private void lost() {
        outcome.failed().accept(Status.UNKNOWN.withDescription(acquireRequest.lost()));
    }

    /// Deletes the key and then reports the error, so that a retry does not find the key.
    private void fail(Status why) {
        deleteKey(() -> outcome.failed().accept(why));
    }

    private void deleteKey() {
        deleteKey(() -> {});
    }

    /// Deletes the key unless another call has written it since. If that fails, the key expires with its lease.
    private void deleteKey(Runnable then) {
        var key = acquireRequest.key();
        var request = TxnRequest.newBuilder()
                .addCompare(QueueKeys.changedAt(key, entered.getRevision()))
                .addSuccess(QueueKeys.delete(key))
                .build();
        calls.txn(request, new Outcome<>(_ -> then.run(), _ -> then.run()));
    }
}
