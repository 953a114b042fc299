package dev.cetera.peer.rafthttp;

import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.cluster.Member;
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
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DatabaseTransferTest {
    private static final Duration SOON = Duration.ofSeconds(20);

    private EventLoops eventLoops;
    private TestMember one;
    private TestMember two;

    @BeforeEach
    void open() {
        eventLoops = EventLoops.best();
        one = new TestMember(1, eventLoops, 0, options -> options);
        two = new TestMember(2, eventLoops, 0, options -> options);
        one.start(one.asMember(), two.asMember());
        two.start(one.asMember(), two.asMember());
    }

    @AfterEach
    void close() {
        one.close();
        two.close();
        eventLoops.close();
    }

    private static Message.InstallSnapshot message(long to) {
        byte[] tree = new byte[300_000];
        var meta = new SnapshotMeta(17, 3, ConfState.of(List.of(1L, 2L)));
        return new Message.InstallSnapshot(to, 1, 3, new Snapshot(meta, tree));
    }

    /// An in-memory source whose declared size may be wrong.
    private static class Bytes implements SnapshotSource {
        private final ByteBuffer bytes;
        private final long size;
        final CountDownLatch closed = new CountDownLatch(1);

        Bytes(byte[] bytes, long size) {
            this.bytes = ByteBuffer.wrap(bytes);
            this.size = size;
        }

        @Override
        public long size() {
            return size;
        }

        @Override
        public int read(ByteBuffer into) throws IOException {
            if (!bytes.hasRemaining()) {
                return -1;
            }
            int length = Math.min(into.remaining(), bytes.remaining());
            into.put(bytes.slice(bytes.position(), length));
            bytes.position(bytes.position() + length);
            return length;
        }

        @Override
        public void close() {
            closed.countDown();
        }
    }

    /// A source whose resumable form has the same bytes.
    private static class Resumable extends Bytes implements ResumableSource {
        private final byte[] all;

        Resumable(byte[] bytes) {
            super(bytes, bytes.length);
            all = bytes;
        }

        @Override
        public List<Long> partSizes() {
            return List.of(size());
        }

        @Override
        public int readParts(long position, ByteBuffer into) {
            int length = (int) Math.min(into.remaining(), all.length - position);
            into.put(all, (int) position, length);
            return length == 0 ? -1 : length;
        }
    }

    private static byte[] random(int length) {
        byte[] bytes = new byte[length];
        new Random(4).nextBytes(bytes);
        return bytes;
    }

    private void assertDelivered(Bytes source, String how) {
        await(how, SOON, () -> !one.inbound.delivered.isEmpty());
        assertThat(one.inbound.delivered).containsExactly(how);
        await("the source is closed", SOON, () -> source.closed.getCount() == 0);
    }

    @Test
    void aDatabaseArrivesByteForByteThroughASlowDisk() {
        byte[] bytes = random(30 << 20);
        var source = new Bytes(bytes, bytes.length);
        var ready = new CountDownLatch(1);
        two.inbound.diskReady = ready;
        one.peers.sendSnapshot(new OutgoingSnapshot(message(2), source));
        await(
                "the sender waits for the receiver's disk",
                SOON,
                () -> two.accepted.stream()
                        .anyMatch(channel -> !channel.config().isAutoRead()));
        assertThat(one.inbound.delivered).isEmpty();
        ready.countDown();
        assertDelivered(source, "2 arrived");
        assertThat(two.inbound.snapshots).containsExactly(message(2));
        assertThat(two.inbound.databases.peek()).isEqualTo(bytes);
    }

    @Test
    void aResumableTransferContinuesAfterABrokenConnection() {
        byte[] bytes = random(8 << 20);
        var source = new Resumable(bytes) {
            private boolean broken;

            @Override
            public int readParts(long position, ByteBuffer into) {
                if (position == 4 << 20 && !broken) {
                    broken = true;
                    await("bytes are stored", SOON, () -> two.inbound.databaseBytes.sum() > 0);
                    two.accepted.forEach(channel -> channel.close().syncUninterruptibly());
                }
                return super.readParts(position, into);
            }
        };
        one.peers.sendSnapshot(new OutgoingSnapshot(message(2), source));
        assertDelivered(source, "2 arrived");
        assertThat(two.inbound.offsets).hasSize(2).last().isNotEqualTo(0L);
        assertThat(two.inbound.databases.peek()).isEqualTo(bytes);
    }

    @Test
    void aRejectedResumableTransferIsFollowedByOneInEtcdsProtocol() {
        two.inbound.badDatabase = "checksum mismatch";
        var source = new Resumable(random(1000));
        one.peers.sendSnapshot(new OutgoingSnapshot(message(2), source));
        assertDelivered(source, "2 failed");
        assertThat(two.inbound.offsets).containsExactly(0L);
        assertThat(two.inbound.snapshots).hasSize(2);
    }

    @ParameterizedTest
    @CsvSource({"true, 2 arrived", "false, 2 failed"})
    void nothingIsSentToAReceiverThatHasTheIndexOrALaterTerm(boolean delivered, String outcome) {
        two.inbound.resumption = delivered ? new Resumption.Delivered() : new Resumption.Stale();
        var source = new Resumable(random(1000));
        one.peers.sendSnapshot(new OutgoingSnapshot(message(2), source));
        assertDelivered(source, outcome);
        assertThat(two.inbound.snapshots).isEmpty();
    }

    @Test
    void aResumableTransferThatNeverBeganIsNotRetried() {
        two.close();
        var source = new Resumable(random(1000));
        one.peers.sendSnapshot(new OutgoingSnapshot(message(2), source));
        assertDelivered(source, "2 failed");
    }

    @Test
    void databasesUnderWayAreCounted() {
        var ready = new CountDownLatch(1);
        two.inbound.diskReady = ready;
        var source = new Bytes(random(1000), 1000);
        one.peers.sendSnapshot(new OutgoingSnapshot(message(2), source));
        await("it is under way", SOON, () -> two.hasSnapshotInFlight("receive"));
        assertThat(one.hasSnapshotInFlight("send")).isTrue();
        ready.countDown();
        assertDelivered(source, "2 arrived");
        assertThat(one.hasSnapshotInFlight("send")).isFalse();
        assertThat(two.hasSnapshotInFlight("receive")).isFalse();
    }

    @Test
    void aRefusalIsAFailure() {
        two.inbound.badDatabase = "no";
        var source = new Bytes(random(1000), 1000);
        one.peers.sendSnapshot(new OutgoingSnapshot(message(2), source));
        assertDelivered(source, "2 failed");
        assertThat(one.inbound.timesUnreachable(2)).isPositive();
    }

    @Test
    void aSourceThatIsShorterThanItSaysIsNotSentAsAWhole() {
        var source = new Bytes(random(1000), 2000);
        one.peers.sendSnapshot(new OutgoingSnapshot(message(2), source));
        assertDelivered(source, "2 failed");
        await("the receiver gives it up", SOON, () -> two.inbound.abandoned.get() == 1);
        assertThat(two.inbound.databases).isEmpty();
    }

    @Test
    void aSourceThatCantBeReadIsAFailure() {
        var source = new Bytes(random(1000), 1000) {
            @Override
            public int read(ByteBuffer into) {
                throw new InternalError("a fault occurred in an unsafe memory access operation");
            }
        };
        one.peers.sendSnapshot(new OutgoingSnapshot(message(2), source));
        assertDelivered(source, "2 failed");
    }

    @Test
    void nobodyThereIsAFailure() {
        one.know(one.asMember(), Member.of(2, List.of("http://127.0.0.1:1"), "m2"));
        var source = new Bytes(random(1000), 1000);
        one.peers.sendSnapshot(new OutgoingSnapshot(message(2), source));
        assertDelivered(source, "2 failed");
    }

    @Test
    void forAStrangerIsAFailure() {
        var source = new Bytes(random(1000), 1000);
        one.peers.sendSnapshot(new OutgoingSnapshot(message(5), source));
        assertDelivered(source, "5 failed");
    }

    @Test
    void oneThatIsCutOffByTheReceiversEndIsAFailure() {
        two.inbound.diskReady = new CountDownLatch(1);
        byte[] bytes = random(30 << 20);
        var source = new Bytes(bytes, bytes.length);
        one.peers.sendSnapshot(new OutgoingSnapshot(message(2), source));
        await(
                "it is under way",
                SOON,
                () -> two.accepted.stream()
                        .anyMatch(channel -> !channel.config().isAutoRead()));
        two.accepted.forEach(channel -> channel.close().syncUninterruptibly());
        assertDelivered(source, "2 failed");
    }

    /// The leak check of the class is the assertion that the queued buffers are released.
    @Test
    void aDiskThatOutlastsTheEventLoopAbandonsTheDatabase() {
        var ready = new CountDownLatch(1);
        two.inbound.diskReady = ready;
        byte[] bytes = random(30 << 20);
        one.peers.sendSnapshot(new OutgoingSnapshot(message(2), new Bytes(bytes, bytes.length)));
        await(
                "it is under way",
                SOON,
                () -> two.accepted.stream()
                        .anyMatch(channel -> !channel.config().isAutoRead()));
        one.close();
        eventLoops.close();
        ready.countDown();
        await("the receiver gives it up", SOON, () -> two.inbound.abandoned.get() == 1);
        assertThat(two.inbound.databases).isEmpty();
    }
}
