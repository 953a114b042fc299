package dev.cetera.lab.sim;

import static dev.cetera.lab.sim.ReferenceLog.check;

import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.node.spi.OutgoingSnapshot;
import dev.cetera.node.spi.RaftReceiver.Resumption;
import dev.cetera.node.spi.RaftReceiver.SnapshotSink;
import dev.cetera.node.spi.ResumableSource;
import dev.cetera.raft.Message;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.TransferManifest;
import dev.cetera.snap.PartialTransfers;
import dev.cetera.snap.Snapshots;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/// One snapshot transfer, in etcd's protocol or the resumable one. A connection may break after any chunk, or lose its
/// last chunk and still end as if complete. A success may be reported as a failure. A resumable transfer may also have
/// a bit flipped, and is retried a few times. Confined to the simulation thread.
final class SnapshotTransfer {
    /// The network between the two hosts.
    interface Link {
        long delay();

        boolean isCut();

        Message.InstallSnapshot onTheWire(Message.InstallSnapshot message) throws MalformedException;

        /// See [Network.Tap#completing].
        void completing();

        void count(String event);
    }

    static final String COMPLETE = "complete";

    private static final int CHUNK_BYTES = 3_000;
    private static final int MAX_RETRIES = 8;
    private static final long RETRY_NANOS = 200 * EventQueue.MILLISECOND;

    private final EventQueue eventQueue;
    private final Trace trace;
    private final Random random;
    private final Link link;
    private final Host sender;
    private final int senderLife;
    private final OutgoingSnapshot snapshot;

    /// Both null in etcd's protocol.
    private @Nullable ResumableSource source;

    private @Nullable TransferManifest manifest;

    /// The incarnation of the receiver that got the first bytes, or -1.
    private int receiverLife = -1;

    /// The bytes of a resumable transfer as the receiver last got them.
    private byte[] delivered = {};

    /// Whether the receiver has completed the transfer, and gets it again as if it had named the offset just before.
    private boolean repeating;

    private int retries;
    private boolean flipped;
    private boolean senderDamaged;
    private boolean ended;

    SnapshotTransfer(
            EventQueue eventQueue, Trace trace, Random random, Link link, Host sender, OutgoingSnapshot snapshot) {
        this.eventQueue = eventQueue;
        this.trace = trace;
        this.random = random;
        this.link = link;
        this.sender = sender;
        this.senderLife = sender.life();
        this.snapshot = snapshot;
    }

    /// Begins the transfer, which fails if there is no receiver.
    void start(@Nullable Host to) {
        if (to == null) {
            end(false);
            return;
        }
        if (snapshot.database() instanceof ResumableSource resumable && random.nextInt(3) > 0) {
            var message = snapshot.message();
            source = resumable;
            manifest = new TransferManifest(
                    message.term(), message.snapshot().meta().index(), random.nextLong(), resumable.partSizes());
            delivered = new byte[Math.toIntExact(manifest.bytes())];
        }
        sender.soon(senderLife, link.delay(), () -> new Connection(to).begin());
    }

    private void end(boolean arrived) {
        if (!ended) {
            ended = true;
            close(snapshot.database());
            long member = snapshot.message().to();
            sender.soon(
                    senderLife,
                    EventQueue.MILLISECOND,
                    () -> sender.engine().receiver().snapshotDelivered(member, arrived));
        }
    }

    private void close(@Nullable Closeable closeable) {
        try (var _ = closeable) {
            // Closing twice is harmless.
        } catch (IOException | UncheckedIOException | SimulatedCrash alreadyOver) {
            trace.add(sender.name, "can't close a transfer:", String.valueOf(alreadyOver.getMessage()));
        }
    }

    /// One attempt, to one incarnation of the receiver.
    private final class Connection {
        private final Host to;
        private final int life;
        private final boolean breaks = random.nextInt(manifest == null ? 6 : 3) == 0;
        private final boolean lacksEnd = !breaks && random.nextInt(12) == 0;
        private final List<byte[]> chunks = new ArrayList<>();
        private @Nullable SnapshotSink sink;
        private boolean over;

        Connection(Host to) {
            this.to = to;
            this.life = to.life();
        }

        /// Runs on the sender. It reads all bytes now, so the chunks can arrive after its crash.
        void begin() {
            byte[] bytes;
            try {
                bytes = read();
            } catch (IOException failed) {
                trace.add(sender.name, "can't read the snapshot:", String.valueOf(failed.getMessage()));
                finish(false);
                return;
            }
            senderDamaged |= sender.indexChecks().isDamaged();
            next(() -> open(bytes));
        }

        private byte[] read() throws IOException {
            var all = ByteBuffer.allocate(
                    Math.toIntExact(manifest == null ? snapshot.database().size() : manifest.bytes()));
            while (all.hasRemaining()) {
                var chunk = all.slice(all.position(), Math.min(CHUNK_BYTES, all.remaining()));
                int read = source == null ? snapshot.database().read(chunk) : source.readParts(all.position(), chunk);
                all.position(all.position() + read);
            }
            return all.array();
        }

        /// Runs a step on the receiver after the network's delay.
        private void next(EventQueue.Action step) {
            eventQueue.in(link.delay(), () -> {
                if (to.isUp() && to.scheduler.isPaused()) {
                    next(step);
                } else if (!to.isUp()
                        || to.life() != life
                        || link.isCut()
                        || !to.scheduler.now(life, () -> refusing(step))) {
                    interrupt();
                }
            });
        }

        private void refusing(EventQueue.Action step) throws Exception {
            try {
                step.happen();
            } catch (IOException refused) {
                trace.add(to.name, "refuses the snapshot:", String.valueOf(refused.getMessage()));
                if (source != null && refused instanceof CorruptionException) {
                    check(flipped, () -> to + " refuses an intact transfer: " + refused);
                    link.count("damage refused");
                }
                finish(false);
            }
        }

        private void open(byte[] bytes) throws IOException, MalformedException {
            var message = link.onTheWire(snapshot.message());
            int offset = 0;
            if (manifest == null) {
                sink = to.engine().receiver().receiveSnapshot(message);
            } else {
                var resumption = repeating
                        ? new Resumption.From(0)
                        : to.engine().receiver().resumption(manifest);
                if (!(resumption instanceof Resumption.From(long from))) {
                    link.count("not needed");
                    finish(resumption instanceof Resumption.Delivered);
                    return;
                }
                offset = Math.toIntExact(from);
                receiverLife = receiverLife < 0 ? life : receiverLife;
                link.count(offset == 0 ? "begun" : life == receiverLife ? "resumed" : "resumed after a restart");
                sink = to.engine().receiver().resumeSnapshot(message, manifest, offset);
                injectFault(bytes, offset);
                System.arraycopy(bytes, offset, delivered, offset, bytes.length - offset);
            }
            for (int at = offset; at < bytes.length; at += CHUNK_BYTES) {
                chunks.add(Arrays.copyOfRange(bytes, at, Math.min(bytes.length, at + CHUNK_BYTES)));
            }
            if (breaks || lacksEnd) {
                chunks.subList(breaks ? random.nextInt(chunks.size()) : chunks.size() - 1, chunks.size())
                        .clear();
            }
            write(0);
        }

        private void injectFault(byte[] bytes, int offset) {
            if (random.nextInt(4) == 0) {
                // Most flips hit the index, which is much smaller than the database.
                int index = (int) snapshot.database().size();
                int from = random.nextInt(4) > 0 && index < bytes.length ? Math.max(offset, index) : offset;
                int at = random.nextInt(from, bytes.length);
                bytes[at] = (byte) (bytes[at] ^ (1 << random.nextInt(8)));
                flipped = true;
            }
        }

        private void write(int chunk) throws IOException {
            var open = Objects.requireNonNull(sink);
            if (chunk < chunks.size()) {
                if (manifest != null && retries == 0 && chunk == chunks.size() / 3) {
                    link.completing();
                }
                open.write(ByteBuffer.wrap(chunks.get(chunk)));
                next(() -> write(chunk + 1));
            } else if (breaks) {
                if (manifest != null) {
                    checkDurable(manifest);
                }
                interrupt();
            } else {
                complete(open);
            }
        }

        /// Checks that after a power loss the receiver would continue behind bytes that it still has.
        private void checkDurable(TransferManifest sent) throws IOException {
            var crashed = to.disk().copy().crash();
            int offset = (int) new Snapshots(crashed, Host.SNAPSHOTS, (_, _) -> {})
                    .partialTransfers()
                    .offset(sent);
            var stored = new ByteArrayOutputStream();
            for (var name : crashed.list(Host.SNAPSHOTS)) {
                if (name.startsWith(PartialTransfers.name(sent))) {
                    stored.writeBytes(crashed.bytes(Host.SNAPSHOTS.resolve(name)));
                }
            }
            check(
                    stored.size() >= offset && Arrays.equals(stored.toByteArray(), 0, offset, delivered, 0, offset),
                    () -> to + " would resume a transfer after bytes that a power loss has damaged");
        }

        private void complete(SnapshotSink open) throws IOException {
            link.completing();
            var received = Host.SNAPSHOTS.resolve("%016x.snap.db"
                    .formatted(snapshot.message().snapshot().meta().index()));
            boolean isNew = !to.disk().exists(received);
            open.finish();
            check(!lacksEnd, () -> to + " accepts a truncated database");
            if (manifest != null && isNew) {
                boolean indexed = to.indexChecks().checkReceived(to.disk(), received);
                check(
                        indexed || flipped || senderDamaged || sender.faults.hasDiskFault() || to.faults.hasDiskFault(),
                        () -> to + " discards the intact index of a snapshot");
                link.count(indexed ? "with index" : "index discarded");
            }
            link.count(COMPLETE);
            trace.add(to.name, "has the snapshot");
            if (manifest != null && !repeating && random.nextInt(4) == 0) {
                repeating = true;
                link.count("repeated");
                interrupt();
            } else {
                finish(random.nextInt(10) > 0);
            }
        }

        private void interrupt() {
            if (!over && manifest != null && retries++ < MAX_RETRIES) {
                over = true;
                close(sink);
                sender.soon(senderLife, RETRY_NANOS, () -> new Connection(to).begin());
            } else {
                finish(false);
            }
        }

        private void finish(boolean arrived) {
            if (!over) {
                over = true;
                close(sink);
                end(arrived);
            }
        }
    }
}
