package dev.cetera.lab.sim.network;

import static dev.cetera.lab.sim.reference.ReferenceLog.check;

import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.Trace;
import dev.cetera.lab.sim.host.Host;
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

        Message.InstallSnapshot encodeAndDecode(Message.InstallSnapshot message) throws MalformedException;

        /// See [Network.Tap#beforeSnapshotInstall].
        void beforeInstall();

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
    private final int senderIncarnation;
    private final OutgoingSnapshot snapshot;

    /// Both null in etcd's protocol.
    private @Nullable ResumableSource source;

    private @Nullable TransferManifest manifest;

    /// The incarnation of the receiver that got the first bytes, or -1.
    private int receiverIncarnation = -1;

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
        this.senderIncarnation = sender.incarnation();
        this.snapshot = snapshot;
    }

    /// Begins the transfer, which fails if there is no receiver.
    void start(@Nullable Host receiver) {
        if (receiver == null) {
            end(false);
            return;
        }
        if (snapshot.database() instanceof ResumableSource resumable && random.nextInt(3) > 0) {
            var message = snapshot.message();
            source = resumable;
            manifest = new TransferManifest(
                    message.term(), message.snapshot().meta().index(), random.nextLong(), resumable.partSizes());
            delivered = new byte[Math.toIntExact(manifest.totalBytes())];
        }
        sender.schedule(senderIncarnation, link.delay(), () -> new Connection(receiver).connect());
    }

    boolean hasEnded() {
        return ended;
    }

    /// Releases the snapshot and reports the result to the sender, unless that has happened.
    void end(boolean succeeded) {
        if (!ended) {
            ended = true;
            close(snapshot.database());
            long member = snapshot.message().to();
            sender.schedule(
                    senderIncarnation,
                    EventQueue.MILLISECOND,
                    () -> sender.engine().receiver().snapshotDelivered(member, succeeded));
        }
    }

    private void close(@Nullable Closeable closeable) {
        try (var _ = closeable) {
            // Closing twice is harmless.
        } catch (IOException | UncheckedIOException | SimulatedCrash e) {
            trace.add(sender.name, "can't close a transfer:", String.valueOf(e.getMessage()));
        }
    }

    /// One attempt, to one incarnation of the receiver.
    private final class Connection {
        private final Host receiver;
        private final int incarnation;
        private final boolean disconnects = random.nextInt(manifest == null ? 6 : 3) == 0;
        private final boolean dropsLastChunk = !disconnects && random.nextInt(12) == 0;
        private final List<byte[]> chunks = new ArrayList<>();
        private @Nullable SnapshotSink sink;
        private boolean finished;

        Connection(Host receiver) {
            this.receiver = receiver;
            this.incarnation = receiver.incarnation();
        }

        /// Runs on the sender. It reads all bytes now, so the chunks can arrive after its crash.
        void connect() {
            byte[] bytes;
            try {
                bytes = read();
            } catch (IOException e) {
                trace.add(sender.name, "can't read the snapshot:", String.valueOf(e.getMessage()));
                finish(false);
                return;
            }
            senderDamaged |= sender.indexChecks().isDamaged();
            scheduleOnReceiver(() -> open(bytes));
        }

        private byte[] read() throws IOException {
            var buffer = ByteBuffer.allocate(
                    Math.toIntExact(manifest == null ? snapshot.database().size() : manifest.totalBytes()));
            while (buffer.hasRemaining()) {
                var chunk = buffer.slice(buffer.position(), Math.min(CHUNK_BYTES, buffer.remaining()));
                int bytesRead =
                        source == null ? snapshot.database().read(chunk) : source.readParts(buffer.position(), chunk);
                buffer.position(buffer.position() + bytesRead);
            }
            return buffer.array();
        }

        /// Runs a step on the receiver after the network's delay.
        private void scheduleOnReceiver(EventQueue.Action step) {
            eventQueue.schedule(link.delay(), () -> {
                if (receiver.isUp() && receiver.scheduler.isPaused()) {
                    scheduleOnReceiver(step);
                } else if (!receiver.isUp()
                        || receiver.incarnation() != incarnation
                        || link.isCut()
                        || !receiver.scheduler.runNow(incarnation, () -> runCatchingRejection(step))) {
                    interrupt();
                }
            });
        }

        private void runCatchingRejection(EventQueue.Action step) throws Exception {
            try {
                step.run();
            } catch (IOException e) {
                trace.add(receiver.name, "refuses the snapshot:", String.valueOf(e.getMessage()));
                if (source != null && e instanceof CorruptionException) {
                    check(flipped, () -> receiver + " refuses an intact transfer: " + e);
                    link.count("damage refused");
                }
                finish(false);
            }
        }

        private void open(byte[] bytes) throws IOException, MalformedException {
            var message = link.encodeAndDecode(snapshot.message());
            int offset = 0;
            if (manifest == null) {
                sink = receiver.engine().receiver().receiveSnapshot(message);
            } else {
                var resumption = repeating
                        ? new Resumption.From(0)
                        : receiver.engine().receiver().resumption(manifest);
                if (!(resumption instanceof Resumption.From(long from))) {
                    link.count("not needed");
                    finish(resumption instanceof Resumption.Delivered);
                    return;
                }
                offset = Math.toIntExact(from);
                receiverIncarnation = receiverIncarnation < 0 ? incarnation : receiverIncarnation;
                link.count(
                        offset == 0
                                ? "begun"
                                : incarnation == receiverIncarnation ? "resumed" : "resumed after a restart");
                sink = receiver.engine().receiver().resumeSnapshot(message, manifest, offset);
                injectFault(bytes, offset);
                System.arraycopy(bytes, offset, delivered, offset, bytes.length - offset);
            }
            for (int position = offset; position < bytes.length; position += CHUNK_BYTES) {
                chunks.add(Arrays.copyOfRange(bytes, position, Math.min(bytes.length, position + CHUNK_BYTES)));
            }
            if (disconnects || dropsLastChunk) {
                chunks.subList(disconnects ? random.nextInt(chunks.size()) : chunks.size() - 1, chunks.size())
                        .clear();
            }
            write(0);
        }

        private void injectFault(byte[] bytes, int offset) {
            if (random.nextInt(4) == 0) {
                // Most flips hit the index, which is much smaller than the database.
                int indexOffset = (int) snapshot.database().size();
                int from = random.nextInt(4) > 0 && indexOffset < bytes.length ? Math.max(offset, indexOffset) : offset;
                int position = random.nextInt(from, bytes.length);
                bytes[position] = (byte) (bytes[position] ^ (1 << random.nextInt(8)));
                flipped = true;
            }
        }

        private void write(int chunk) throws IOException {
            var openSink = Objects.requireNonNull(sink);
            if (chunk < chunks.size()) {
                if (manifest != null && retries == 0 && chunk == chunks.size() / 3) {
                    link.beforeInstall();
                }
                openSink.write(ByteBuffer.wrap(chunks.get(chunk)));
                scheduleOnReceiver(() -> write(chunk + 1));
            } else if (disconnects) {
                if (manifest != null) {
                    checkDurable(manifest);
                }
                interrupt();
            } else {
                complete(openSink);
            }
        }

        /// Checks that after a power loss the receiver would continue behind bytes that it still has.
        private void checkDurable(TransferManifest sentManifest) throws IOException {
            var crashed = receiver.disk().copy().crash();
            int offset = (int) new Snapshots(crashed, Host.SNAPSHOTS, (_, _) -> {})
                    .partialTransfers()
                    .resumeOffset(sentManifest);
            var stored = new ByteArrayOutputStream();
            for (var name : crashed.list(Host.SNAPSHOTS)) {
                if (name.startsWith(PartialTransfers.name(sentManifest))) {
                    stored.writeBytes(crashed.bytes(Host.SNAPSHOTS.resolve(name)));
                }
            }
            check(
                    stored.size() >= offset && Arrays.equals(stored.toByteArray(), 0, offset, delivered, 0, offset),
                    () -> receiver + " would resume a transfer after bytes that a power loss has damaged");
        }

        private void complete(SnapshotSink openSink) throws IOException {
            link.beforeInstall();
            var received = Host.SNAPSHOTS.resolve("%016x.snap.db"
                    .formatted(snapshot.message().snapshot().meta().index()));
            boolean isNew = !receiver.disk().exists(received);
            openSink.finish();
            check(!dropsLastChunk, () -> receiver + " accepts a truncated database");
            if (manifest != null && isNew) {
                boolean indexed = receiver.indexChecks().checkReceived(receiver.disk(), received);
                check(
                        indexed
                                || flipped
                                || senderDamaged
                                || sender.faults.hasDiskFault()
                                || receiver.faults.hasDiskFault(),
                        () -> receiver + " discards the intact index of a snapshot");
                link.count(indexed ? "with index" : "index discarded");
            }
            link.count(COMPLETE);
            trace.add(receiver.name, "has the snapshot");
            if (manifest != null && !repeating && random.nextInt(4) == 0) {
                repeating = true;
                link.count("repeated");
                interrupt();
            } else {
                finish(random.nextInt(10) > 0);
            }
        }

        private void interrupt() {
            if (!finished && manifest != null && retries++ < MAX_RETRIES) {
                finished = true;
                close(sink);
                sender.schedule(senderIncarnation, RETRY_NANOS, () -> new Connection(receiver).connect());
            } else {
                finish(false);
            }
        }

        private void finish(boolean succeeded) {
            if (!finished) {
                finished = true;
                close(sink);
                end(succeeded);
            }
        }
    }
}
