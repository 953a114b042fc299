package dev.cetera.lab.cluster;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.testkit.Await;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;

/// A watch on all keys that fails over to the next member and verifies that events arrive in order, without gaps or
/// duplicates.
///
/// Guarded by its own monitor.
public final class VerifyingWatcher implements AutoCloseable {
    private static final long RETRY_NANOS = 20_000_000;

    private final List<RawConnection> members = new ArrayList<>();
    private final Map<ByteString, KeyValue> latestByKey = new HashMap<>();
    private final StringBuilder problems = new StringBuilder();
    private final Thread thread;
    private long lastRevision;
    private int streamCount;
    private volatile boolean stopping;

    private VerifyingWatcher(List<Member> members, int firstMember, long afterRevision) {
        for (int i = 0; i < members.size(); i++) {
            this.members.add(new RawConnection(members.get((firstMember + i) % members.size())));
        }
        this.lastRevision = afterRevision;
        this.thread = Thread.ofPlatform().name("watching").daemon().unstarted(this::run);
    }

    /// Starts watching from revision 1, initially on the member at index `firstMember`.
    public static VerifyingWatcher start(List<Member> members, int firstMember) {
        var verifyingWatcher = new VerifyingWatcher(members, firstMember, 0);
        verifyingWatcher.thread.start();
        return verifyingWatcher;
    }

    private void run() {
        for (int i = 0; !stopping; i++) {
            watch(members.get(i % members.size()), new CountDownLatch(1));
            LockSupport.parkNanos(RETRY_NANOS);
        }
    }

    private void watch(RawConnection member, CountDownLatch streamClosed) {
        StreamObserver<WatchRequest> requests = member.watch().watch(new StreamObserver<>() {
            @Override
            public void onNext(WatchResponse response) {
                handleResponse(response);
            }

            @Override
            public void onError(Throwable error) {
                streamClosed.countDown();
            }

            @Override
            public void onCompleted() {
                streamClosed.countDown();
            }
        });
        requests.onNext(WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(RawConnection.FIRST_KEY)
                        .setRangeEnd(RawConnection.FIRST_KEY)
                        .setStartRevision(lastRevision() + 1))
                .build());
        try {
            streamClosed.await();
        } catch (InterruptedException e) {
            requests.onError(e);
        }
    }

    private synchronized void handleResponse(WatchResponse response) {
        if (response.getCreated()) {
            streamCount++;
        }
        if (response.getCanceled()) {
            problems.append("cancelled: ").append(response.getCancelReason()).append('\n');
        }
        for (Event event : response.getEventsList()) {
            KeyValue kv = event.getKv();
            KeyValue previous = latestByKey.put(kv.getKey(), kv);
            boolean inOrder = kv.getModRevision() >= lastRevision;
            boolean isNextVersion = event.getType() == Event.EventType.DELETE
                    || kv.getVersion() == 1
                    || (previous != null && kv.getVersion() == previous.getVersion() + 1);
            if (!inOrder || !isNextVersion || (previous != null && previous.getModRevision() >= kv.getModRevision())) {
                problems.append(kv.getKey().toStringUtf8())
                        .append(" in version ")
                        .append(kv.getVersion());
                problems.append(" at revision ").append(kv.getModRevision()).append(" arrived after revision ");
                problems.append(lastRevision)
                        .append(previous == null ? "" : ", previous version " + previous.getVersion());
                problems.append('\n');
            }
            lastRevision = kv.getModRevision();
        }
    }

    /// Returns the revision of the latest event.
    public synchronized long lastRevision() {
        return lastRevision;
    }

    /// Returns how many times the watch was created, including the first time.
    public synchronized int streamCount() {
        return streamCount;
    }

    /// Waits for the events up to `revision`, and fails unless they match the keys that `member` stores.
    public void verify(Member member, long revision) {
        Await.await("the watch reaches revision " + revision, Cluster.WAIT_TIMEOUT, () -> lastRevision() >= revision);
        Map<ByteString, KeyValue> stored;
        try (var rawConnection = new RawConnection(member)) {
            stored = KeyReadback.of(rawConnection).keyValues();
        }
        synchronized (this) {
            stored.forEach((key, kv) -> {
                KeyValue event = latestByKey.get(key);
                if (event == null || event.getModRevision() != kv.getModRevision() || !event.equals(kv)) {
                    problems.append("stored: ")
                            .append(kv)
                            .append(", last event: ")
                            .append(event)
                            .append('\n');
                }
            });
            if (!problems.isEmpty()) {
                throw new AssertionError("the watch violated its guarantees:\n" + problems);
            }
        }
    }

    @Override
    public void close() {
        stopping = true;
        thread.interrupt();
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        members.forEach(RawConnection::close);
    }
}
