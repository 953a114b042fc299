package dev.cetera.rpc.concurrency;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event.EventType;
import dev.cetera.rpc.concurrency.InProcessClient.Callbacks;
import dev.cetera.rpc.concurrency.InProcessClient.Watch;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/// A contender for a lock or for leadership. It puts its key and waits until all keys created earlier are deleted,
/// watching only its immediate predecessor at a time. A contender that gives up deletes its key.
///
/// A client that gave up may retry with the same lease, on this member or another, and the same key then represents the
/// new call. Each call therefore writes the key, deletes it only if it has not been written since, and succeeds only if
/// it was the last writer. An owner that repeats its call writes nothing, as in etcd, if the last writer is known to
/// keep the key.
///
/// Guarded by its own lock, because the client may cancel at any time. Its own steps run sequentially.
final class QueueWaiter {
    /// What to do with the value of an existing key for the same lease. That key then represents this contender.
    enum ExistingValuePolicy {
        KEEP,
        REPLACE
    }

    /// The parameters of an acquisition.
    ///
    /// @param lease the lease that the key is attached to
    /// @param isClientLease whether the client supplied the lease, in which case it may have called before and may
    ///     retry
    /// @param keyDeletedError the error to report if the key is deleted during the wait
    record AcquireRequest(
            ByteString name,
            long lease,
            boolean isClientLease,
            ByteString value,
            ExistingValuePolicy existingValuePolicy,
            String keyDeletedError) {
        ByteString key() {
            return QueueKeys.of(name, lease);
        }
    }

    /// The result of a successful acquisition.
    ///
    /// @param revision the create revision of the key
    /// @param writeHeader the header of the response that wrote the key
    /// @param checkHeader the header of the response that showed no earlier key
    record Acquired(ByteString key, long revision, ResponseHeader writeHeader, ResponseHeader checkHeader) {}

    private final InProcessClient client;
    private final ReportedWrites reportedWrites;
    private final AcquireRequest acquireRequest;
    private final Callbacks<Acquired> callbacks;

    // State of the sequential steps
    /// The create revision of the key, which is its position in the queue.
    private long revision;
    /// The header of the response in which this call wrote the key.
    private ResponseHeader writeHeader = ResponseHeader.getDefaultInstance();

    @GuardedBy("this")
    private @Nullable Watch predecessorWatch;

    @GuardedBy("this")
    private boolean cancelled;

    QueueWaiter(
            InProcessClient client,
            ReportedWrites reportedWrites,
            AcquireRequest acquireRequest,
            Callbacks<Acquired> callbacks) {
        this.client = client;
        this.reportedWrites = reportedWrites;
        this.acquireRequest = acquireRequest;
        this.callbacks = callbacks;
    }

    void begin() {
        client.txn(createKey().build(), new Callbacks<>(this::onCreateAttempted, callbacks.onError()));
    }

    /// Returns a transaction that creates or reads the key, and then reads the owner.
    private TxnRequest.Builder createKey() {
        var key = acquireRequest.key();
        var owner = QueueKeys.op(QueueKeys.firstCreated(acquireRequest.name()));
        return TxnRequest.newBuilder()
                .addCompare(QueueKeys.createdAt(key, 0))
                .addSuccess(QueueKeys.put(key, acquireRequest.value(), acquireRequest.lease()))
                .addSuccess(owner)
                .addFailure(QueueKeys.op(QueueKeys.key(key)))
                .addFailure(owner);
    }

    private void onCreateAttempted(TxnResponse response) {
        if (response.getSucceeded()) {
            onKeyWritten(response);
            return;
        }
        var existing = response.getResponses(0).getResponseRange().getKvs(0);
        revision = existing.getCreateRevision();
        var acquired = new Acquired(acquireRequest.key(), revision, response.getHeader(), response.getHeader());
        boolean isRepeatedByOwner = isOwner(response.getResponses(1).getResponseRange())
                && (keepsValue() || existing.getValue().equals(acquireRequest.value()));
        if (isRepeatedByOwner && reportedWrites.contains(existing.getModRevision())) {
            callbacks.onResponse().accept(acquired);
        } else if (isRepeatedByOwner && existing.getVersion() > 1) {
            succeedIfOwnerAt(existing.getModRevision(), acquired);
        } else {
            writeKey();
        }
    }

    /// A call that has rewritten the owner's key never deletes it, on any member; see [#onKeyWritten].
    private void succeedIfOwnerAt(long rewriteRevision, Acquired acquired) {
        var request = QueueKeys.firstCreated(acquireRequest.name()).toBuilder().setRevision(rewriteRevision);
        client.range(
                request.build(),
                new Callbacks<>(
                        owner -> {
                            if (isOwner(owner)) {
                                callbacks.onResponse().accept(acquired);
                            } else {
                                writeKey();
                            }
                        },
                        _ -> writeKey())); // the revision may be compacted
    }

    private void writeKey() {
        var request = createKey();
        request.addFailure(keepsValue() ? QueueKeys.touch(acquireRequest.key()) : request.getSuccess(0));
        client.txn(request.build(), new Callbacks<>(this::onKeyWritten, callbacks.onError()));
    }

    private boolean keepsValue() {
        return acquireRequest.existingValuePolicy() == ExistingValuePolicy.KEEP;
    }

    private boolean isOwner(RangeResponse owner) {
        return owner.getKvsCount() == 0 || owner.getKvs(0).getCreateRevision() == revision;
    }

    /// Stops waiting, because the client has cancelled.
    void cancel() {
        Watch stoppedWatch;
        synchronized (this) {
            cancelled = true;
            stoppedWatch = predecessorWatch;
            predecessorWatch = null;
        }
        if (stoppedWatch != null) {
            stoppedWatch.stop();
            deleteKey();
        }
    }

    private synchronized boolean isCancelled() {
        return cancelled;
    }

    /// Handles the result of writing the key. A cancelled call keeps an existing key that owns the lock if the
    /// client supplied the lease, because another call with that lease may have reported success. In all other
    /// cases it deletes the key.
    private void onKeyWritten(TxnResponse response) {
        writeHeader = response.getHeader();
        revision = response.getSucceeded()
                ? writeHeader.getRevision()
                : response.getResponses(0).getResponseRange().getKvs(0).getCreateRevision();
        boolean isOwner = isOwner(response.getResponses(1).getResponseRange());
        boolean mayBeHeldByOtherCall = isOwner && acquireRequest.isClientLease() && !response.getSucceeded();
        if (isCancelled() && !mayBeHeldByOtherCall) {
            deleteKey();
        } else if (isOwner) {
            succeed(writeHeader);
        } else {
            checkPredecessor();
        }
    }

    private void succeed(ResponseHeader checkHeader) {
        reportedWrites.add(writeHeader.getRevision());
        callbacks.onResponse().accept(new Acquired(acquireRequest.key(), revision, writeHeader, checkHeader));
    }

    /// Reads the predecessor and this contender's own key in one transaction.
    private void checkPredecessor() {
        var request = TxnRequest.newBuilder()
                .addSuccess(QueueKeys.op(QueueKeys.lastCreatedBefore(acquireRequest.name(), revision)))
                .addSuccess(QueueKeys.op(QueueKeys.key(acquireRequest.key())))
                .build();
        client.txn(request, new Callbacks<>(this::onPredecessorChecked, this::fail));
    }

    private void onPredecessorChecked(TxnResponse response) {
        if (isCancelled()) {
            deleteKey();
            return;
        }
        var predecessor = response.getResponses(0).getResponseRange();
        var ownKey = response.getResponses(1).getResponseRange();
        if (ownKey.getKvsCount() == 0 || ownKey.getKvs(0).getCreateRevision() != revision) {
            failKeyDeleted();
        } else if (predecessor.getKvsCount() > 0) {
            awaitDeletion(predecessor.getKvs(0).getKey(), response.getHeader().getRevision());
        } else if (ownKey.getKvs(0).getModRevision() == writeHeader.getRevision()) {
            succeed(response.getHeader());
        } else {
            rewriteKey();
        }
    }

    /// Rewrites the key after another call has written it, because that call may be about to delete it.
    private void rewriteKey() {
        var key = acquireRequest.key();
        var request = TxnRequest.newBuilder()
                .addCompare(QueueKeys.createdAt(key, revision))
                .addSuccess(QueueKeys.touch(key))
                .build();
        client.txn(
                request,
                new Callbacks<>(
                        response -> {
                            if (response.getSucceeded()) {
                                succeed(response.getHeader());
                            } else {
                                failKeyDeleted();
                            }
                        },
                        this::fail));
    }

    private void awaitDeletion(ByteString key, long startRevision) {
        var createRequest = WatchCreateRequest.newBuilder().setKey(key).setStartRevision(startRevision);
        var newWatch = client.watch(createRequest, this::onWatchResponse, this::watchEnded);
        boolean alreadyCancelled;
        synchronized (this) {
            alreadyCancelled = cancelled;
            predecessorWatch = alreadyCancelled ? null : newWatch;
        }
        if (alreadyCancelled) {
            newWatch.stop();
            deleteKey();
        } else {
            newWatch.requestNext();
        }
    }

    private void onWatchResponse(WatchResponse response) {
        boolean deleted = response.getEventsList().stream().anyMatch(event -> event.getType() == EventType.DELETE);
        Watch activeWatch;
        synchronized (this) {
            activeWatch = predecessorWatch;
            if (deleted) {
                predecessorWatch = null;
            }
        }
        if (activeWatch == null) {
            return; // the client has cancelled
        }
        if (deleted) {
            activeWatch.stop();
            checkPredecessor();
        } else {
            activeWatch.requestNext();
        }
    }

    private void watchEnded(Status status) {
        synchronized (this) {
            predecessorWatch = null;
            if (cancelled) {
                return;
            }
        }
        fail(status);
    }

    private void failKeyDeleted() {
        callbacks.onError().accept(Status.UNKNOWN.withDescription(acquireRequest.keyDeletedError()));
    }

    /// Deletes the key and then reports the error, so that a retry does not find the key.
    private void fail(Status status) {
        deleteKey(() -> callbacks.onError().accept(status));
    }

    private void deleteKey() {
        deleteKey(() -> {});
    }

    /// Deletes the key unless another call has written it since. If that fails, the key expires with its lease.
    private void deleteKey(Runnable onComplete) {
        var key = acquireRequest.key();
        var request = TxnRequest.newBuilder()
                .addCompare(QueueKeys.modifiedAt(key, writeHeader.getRevision()))
                .addSuccess(QueueKeys.delete(key))
                .build();
        client.txn(request, new Callbacks<>(_ -> onComplete.run(), _ -> onComplete.run()));
    }
}
