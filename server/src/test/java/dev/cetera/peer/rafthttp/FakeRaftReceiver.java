package dev.cetera.peer.rafthttp;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.Membership;
import dev.cetera.node.spi.RaftReceiver;
import dev.cetera.raft.Message;
import dev.cetera.raft.Role;
import dev.cetera.raft.Status;
import dev.cetera.raftpb.TransferManifest;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/// A receiver that records its input.
final class FakeRaftReceiver implements RaftReceiver {
    private final long memberId;
    private final long clusterId;
    volatile Membership membership = new Membership(List.of(), Set.of(), null);
    volatile boolean queueFull;
    volatile boolean congested;
    volatile boolean stopping;
    final AtomicInteger offeredMessages = new AtomicInteger();
    volatile boolean supportsFailover;
    volatile @Nullable String verificationError;
    volatile @Nullable CountDownLatch diskReady;
    final ConcurrentLinkedQueue<Message> received = new ConcurrentLinkedQueue<>();
    final Map<Long, LongAdder> unreachable = new ConcurrentHashMap<>();
    final ConcurrentLinkedQueue<String> snapshotOutcomes = new ConcurrentLinkedQueue<>();
    final ConcurrentLinkedQueue<Message.InstallSnapshot> snapshots = new ConcurrentLinkedQueue<>();
    final ConcurrentLinkedQueue<byte[]> databases = new ConcurrentLinkedQueue<>();
    volatile @Nullable Resumption resumption;
    final ConcurrentLinkedQueue<Long> offsets = new ConcurrentLinkedQueue<>();
    private final ByteArrayOutputStream parts = new ByteArrayOutputStream();
    final AtomicInteger openSinks = new AtomicInteger();
    final AtomicInteger abandonedSinks = new AtomicInteger();
    final LongAdder databaseBytes = new LongAdder();
    final AtomicBoolean removed = new AtomicBoolean();

    FakeRaftReceiver(long memberId, long clusterId) {
        this.memberId = memberId;
        this.clusterId = clusterId;
    }

    void setMembers(Member... members) {
        membership = new Membership(List.of(members), membership.removed(), null);
    }

    void remove(long id) {
        var remainingMembers =
                membership.members().stream().filter(m -> m.id() != id).toList();
        membership = new Membership(remainingMembers, Set.of(id), null);
    }

    long timesUnreachable(long id) {
        var count = unreachable.get(id);
        return count == null ? 0 : count.sum();
    }

    @Override
    public long memberId() {
        return memberId;
    }

    @Override
    public boolean isCongested() {
        return congested;
    }

    @Override
    public long clusterId() {
        return clusterId;
    }

    @Override
    public Membership membership() {
        return membership;
    }

    @Override
    public boolean receive(Message message) {
        offeredMessages.incrementAndGet();
        return !queueFull && !stopping && received.add(message);
    }

    @Override
    public boolean isStopping() {
        return stopping;
    }

    @Override
    public void unreachable(long member) {
        unreachable.computeIfAbsent(member, _ -> new LongAdder()).increment();
    }

    @Override
    public void snapshotDelivered(long member, boolean success) {
        snapshotOutcomes.add(Long.toHexString(member) + (success ? " arrived" : " failed"));
    }

    @Override
    public Status status() {
        return new Status(memberId(), 1, 0, Role.FOLLOWER, 0, 0, 0);
    }

    @Override
    public Resumption resumption(TransferManifest manifest) throws IOException {
        if (openSinks.get() > 0) {
            throw new IOException("an earlier connection is open");
        }
        var fixedResumption = resumption;
        return fixedResumption != null ? fixedResumption : new Resumption.From(parts.size());
    }

    @Override
    public SnapshotSink resumeSnapshot(Message.InstallSnapshot message, TransferManifest manifest, long offset) {
        offsets.add(offset);
        return sink(message, parts);
    }

    @Override
    public SnapshotSink receiveSnapshot(Message.InstallSnapshot message) {
        return sink(message, new ByteArrayOutputStream());
    }

    private SnapshotSink sink(Message.InstallSnapshot message, ByteArrayOutputStream bytes) {
        snapshots.add(message);
        openSinks.incrementAndGet();
        return new SnapshotSink() {
            private boolean finished;
            private boolean closed;

            @Override
            public void write(ByteBuffer chunk) throws IOException {
                var ready = diskReady;
                if (ready != null) {
                    try {
                        ready.await();
                    } catch (InterruptedException e) {
                        throw new IOException(e);
                    }
                }
                byte[] copy = new byte[chunk.remaining()];
                chunk.get(copy);
                bytes.writeBytes(copy);
                databaseBytes.add(copy.length);
            }

            @Override
            public void finish() throws IOException {
                var error = verificationError;
                if (error != null) {
                    throw new IOException(error);
                }
                finished = true;
                databases.add(bytes.toByteArray());
            }

            @Override
            public void close() {
                if (!closed) {
                    closed = true;
                    openSinks.decrementAndGet();
                    if (!finished) {
                        abandonedSinks.incrementAndGet();
                    }
                }
            }
        };
    }

    @Override
    public void removed(long peer) {
        removed.set(true);
    }

    @Override
    public boolean supportsFailover() {
        return supportsFailover;
    }
}
