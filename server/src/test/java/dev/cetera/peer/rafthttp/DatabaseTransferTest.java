package dev.cetera.peer.rafthttp;

import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.cluster.Member;
import dev.cetera.logs.LogLines;
import dev.cetera.net.EventLoops;
import dev.cetera.node.SnapshotSource;
import dev.cetera.node.spi.OutgoingSnapshot;
import dev.cetera.node.spi.RaftReceiver.Resumption;
import dev.cetera.node.spi.ResumableSource;
import dev.cetera.raft.ConfState;
import dev.cetera.raft.Message;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DatabaseTransferTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private EventLoops eventLoops;
    private TestMember sender;
    private TestMember receiver;

    @BeforeEach
    void open() {
        eventLoops = EventLoops.create();
        sender = new TestMember(1, eventLoops, 0, options -> options);
        receiver = new TestMember(2, eventLoops, 0, options -> options);
        sender.start(sender.asMember(), receiver.asMember());
        receiver.start(sender.asMember(), receiver.asMember());
    }

    @AfterEach
    void close() {
        sender.close();
        receiver.close();
        eventLoops.close();
    }

    private static Message.InstallSnapshot snapshotMessage(long to) {
        byte[] v2Store = new byte[300_000];
        var meta = new SnapshotMeta(17, 3, ConfState.of(List.of(1L, 2L)));
        return new Message.InstallSnapshot(to, 1, 3, new Snapshot(meta, v2Store));
    }

    /// An in-memory source whose declared size may be wrong.
    private static class ByteArraySource implements SnapshotSource {
        private final ByteBuffer bytes;
        private final long size;
        final CountDownLatch closed = new CountDownLatch(1);

        ByteArraySource(byte[] bytes, long size) {
            this.bytes = ByteBuffer.wrap(bytes);
            this.size = size;
        }

        @Override
        public long size() {
            return size;
        }

        @Override
        public int read(ByteBuffer buffer) throws IOException {
            if (!bytes.hasRemaining()) {
                return -1;
            }
            int length = Math.min(buffer.remaining(), bytes.remaining());
            buffer.put(bytes.slice(bytes.position(), length));
            bytes.position(bytes.position() + length);
            return length;
        }

        @Override
        public void close() {
            closed.countDown();
        }
    }

    /// A source whose resumable form has the same bytes.
    private static class ResumableByteArraySource extends ByteArraySource implements ResumableSource {
        private final byte[] content;

        ResumableByteArraySource(byte[] bytes) {
            super(bytes, bytes.length);
            content = bytes;
        }

        @Override
        public List<Long> partSizes() {
            return List.of(size());
        }

        @Override
        public int readParts(long position, ByteBuffer buffer) {
            int length = (int) Math.min(buffer.remaining(), content.length - position);
            buffer.put(content, (int) position, length);
            return length == 0 ? -1 : length;
        }
    }

    private static byte[] randomBytes(int length) {
        byte[] bytes = new byte[length];
        new Random(4).nextBytes(bytes);
        return bytes;
    }

    private void assertOutcome(ByteArraySource source, String expectedOutcome) {
        await(expectedOutcome, TIMEOUT, () -> !sender.raftReceiver.snapshotOutcomes.isEmpty());
        assertThat(sender.raftReceiver.snapshotOutcomes).containsExactly(expectedOutcome);
        await("the source is closed", TIMEOUT, () -> source.closed.getCount() == 0);
    }

    @Test
    void aDatabaseArrivesByteForByteThroughASlowDisk() {
        byte[] bytes = randomBytes(30 << 20);
        var source = new ByteArraySource(bytes, bytes.length);
        var diskReady = new CountDownLatch(1);
        receiver.raftReceiver.diskReady = diskReady;
        sender.peerTransport.sendSnapshot(new OutgoingSnapshot(snapshotMessage(2), source));
        await(
                "the sender waits for the receiver's disk",
                TIMEOUT,
                () -> receiver.acceptedChannels.stream()
                        .anyMatch(channel -> !channel.config().isAutoRead()));
        assertThat(sender.raftReceiver.snapshotOutcomes).isEmpty();
        diskReady.countDown();
        assertOutcome(source, "2 arrived");
        assertThat(receiver.raftReceiver.snapshots).containsExactly(snapshotMessage(2));
        assertThat(receiver.raftReceiver.databases.peek()).isEqualTo(bytes);
    }

    @Test
    void aResumableTransferContinuesAfterABrokenConnection() {
        byte[] bytes = randomBytes(8 << 20);
        var source = new ResumableByteArraySource(bytes) {
            private boolean disconnected;

            @Override
            public int readParts(long position, ByteBuffer buffer) {
                if (position == 4 << 20 && !disconnected) {
                    disconnected = true;
                    await("bytes are stored", TIMEOUT, () -> receiver.raftReceiver.databaseBytes.sum() > 0);
                    receiver.acceptedChannels.forEach(channel -> channel.close().syncUninterruptibly());
                }
                return super.readParts(position, buffer);
            }
        };
        sender.peerTransport.sendSnapshot(new OutgoingSnapshot(snapshotMessage(2), source));
        assertOutcome(source, "2 arrived");
        assertThat(receiver.raftReceiver.offsets).hasSize(2).last().isNotEqualTo(0L);
        assertThat(receiver.raftReceiver.databases.peek()).isEqualTo(bytes);
    }

    @Test
    void rejectedResumableTransferFallsBackToEtcdsProtocol() {
        receiver.raftReceiver.verificationError = "checksum mismatch";
        var source = new ResumableByteArraySource(randomBytes(1000));
        sender.peerTransport.sendSnapshot(new OutgoingSnapshot(snapshotMessage(2), source));
        assertOutcome(source, "2 failed");
        assertThat(receiver.raftReceiver.offsets).containsExactly(0L);
        assertThat(receiver.raftReceiver.snapshots).hasSize(2);
    }

    @ParameterizedTest
    @CsvSource({"true, 2 arrived", "false, 2 failed"})
    void nothingIsSentToAReceiverThatHasTheIndexOrALaterTerm(boolean delivered, String outcome) {
        receiver.raftReceiver.resumption = delivered ? new Resumption.Delivered() : new Resumption.Stale();
        var source = new ResumableByteArraySource(randomBytes(1000));
        sender.peerTransport.sendSnapshot(new OutgoingSnapshot(snapshotMessage(2), source));
        assertOutcome(source, outcome);
        assertThat(receiver.raftReceiver.snapshots).isEmpty();
    }

    @Test
    void aResumableTransferThatNeverBeganIsNotRetried() {
        receiver.close();
        var source = new ResumableByteArraySource(randomBytes(1000));
        sender.peerTransport.sendSnapshot(new OutgoingSnapshot(snapshotMessage(2), source));
        assertOutcome(source, "2 failed");
    }

    @Test
    void inFlightSnapshotsAreCountedOnBothSides() {
        var diskReady = new CountDownLatch(1);
        receiver.raftReceiver.diskReady = diskReady;
        var source = new ByteArraySource(randomBytes(1000), 1000);
        sender.peerTransport.sendSnapshot(new OutgoingSnapshot(snapshotMessage(2), source));
        await("it is under way", TIMEOUT, () -> receiver.hasSnapshotInFlight("receive"));
        assertThat(sender.hasSnapshotInFlight("send")).isTrue();
        diskReady.countDown();
        assertOutcome(source, "2 arrived");
        assertThat(sender.hasSnapshotInFlight("send")).isFalse();
        assertThat(receiver.hasSnapshotInFlight("receive")).isFalse();
    }

    @Test
    void snapshotRejectedByTheReceiverIsReportedAsFailed() {
        receiver.raftReceiver.verificationError = "no";
        var source = new ByteArraySource(randomBytes(1000), 1000);
        sender.peerTransport.sendSnapshot(new OutgoingSnapshot(snapshotMessage(2), source));
        assertOutcome(source, "2 failed");
        assertThat(sender.raftReceiver.timesUnreachable(2)).isPositive();
    }

    @Test
    void sourceShorterThanItsDeclaredSizeFailsTheTransfer() {
        var source = new ByteArraySource(randomBytes(1000), 2000);
        sender.peerTransport.sendSnapshot(new OutgoingSnapshot(snapshotMessage(2), source));
        assertOutcome(source, "2 failed");
        await("the receiver gives it up", TIMEOUT, () -> receiver.raftReceiver.abandonedSinks.get() == 1);
        assertThat(receiver.raftReceiver.databases).isEmpty();
    }

    @Test
    void failedSnapshotDeactivatesAPeerWithAllStreams() {
        await(
                "all streams",
                TIMEOUT,
                () -> Objects.requireNonNull(sender.peerTransport.peer(2)).hasAllStreams()
                        && sender.peerTransport.activeSince(2).isPresent());
        var source = new ByteArraySource(randomBytes(10), 20);

        try (var log = new LogLines("rafthttp")) {
            sender.peerTransport.sendSnapshot(new OutgoingSnapshot(snapshotMessage(2), source));

            assertOutcome(source, "2 failed");
            assertThat(log.lines).anyMatch(line -> line.startsWith("peer 2 became inactive"));
        }
    }

    @Test
    void unreadableSourceFailsTheTransfer() {
        var source = new ByteArraySource(randomBytes(1000), 1000) {
            @Override
            public int read(ByteBuffer buffer) {
                throw new InternalError("a fault occurred in an unsafe memory access operation");
            }
        };
        sender.peerTransport.sendSnapshot(new OutgoingSnapshot(snapshotMessage(2), source));
        assertOutcome(source, "2 failed");
    }

    @Test
    void snapshotToAnUnreachablePeerFails() {
        sender.setMembers(sender.asMember(), Member.of(2, List.of("http://127.0.0.1:1"), "m2"));
        var source = new ByteArraySource(randomBytes(1000), 1000);
        sender.peerTransport.sendSnapshot(new OutgoingSnapshot(snapshotMessage(2), source));
        assertOutcome(source, "2 failed");
    }

    @Test
    void snapshotToAnUnknownMemberFails() {
        var source = new ByteArraySource(randomBytes(1000), 1000);
        sender.peerTransport.sendSnapshot(new OutgoingSnapshot(snapshotMessage(5), source));
        assertOutcome(source, "5 failed");
    }

    @Test
    void transferFailsWhenTheReceiverClosesTheConnection() {
        receiver.raftReceiver.diskReady = new CountDownLatch(1);
        byte[] bytes = randomBytes(30 << 20);
        var source = new ByteArraySource(bytes, bytes.length);
        sender.peerTransport.sendSnapshot(new OutgoingSnapshot(snapshotMessage(2), source));
        await(
                "it is under way",
                TIMEOUT,
                () -> receiver.acceptedChannels.stream()
                        .anyMatch(channel -> !channel.config().isAutoRead()));
        receiver.acceptedChannels.forEach(channel -> channel.close().syncUninterruptibly());
        assertOutcome(source, "2 failed");
    }

    /// The leak check of the class is the assertion that the queued buffers are released.
    @Test
    void eventLoopShutdownDuringASlowWriteDiscardsTheSnapshot() {
        var diskReady = new CountDownLatch(1);
        receiver.raftReceiver.diskReady = diskReady;
        byte[] bytes = randomBytes(30 << 20);
        sender.peerTransport.sendSnapshot(
                new OutgoingSnapshot(snapshotMessage(2), new ByteArraySource(bytes, bytes.length)));
        await(
                "it is under way",
                TIMEOUT,
                () -> receiver.acceptedChannels.stream()
                        .anyMatch(channel -> !channel.config().isAutoRead()));
        sender.close();
        eventLoops.close();
        diskReady.countDown();
        await("the receiver gives it up", TIMEOUT, () -> receiver.raftReceiver.abandonedSinks.get() == 1);
        assertThat(receiver.raftReceiver.databases).isEmpty();
    }
}
