package dev.cetera.node.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.cluster.Membership;
import dev.cetera.node.spi.NodeLimits;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.Message;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.wal.Wal;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class InboundMessageFilterTest {
    private final AtomicBoolean backendIsBehind = new AtomicBoolean();
    private final UnappliedBytes unapplied = new UnappliedBytes();
    private final InboundMessageFilter inboundFilter = new InboundMessageFilter(
            1,
            () -> new Membership(List.of(), Set.of(9L), null),
            NodeLimits.MAX_INBOUND_BYTES,
            1_000,
            unapplied,
            () -> 2_000,
            _ -> backendIsBehind.get());

    private static Message heartbeat(long from) {
        return new Message.Heartbeat(1, from, 1, 0, Message.NO_CONTEXT);
    }

    private static Message append(int bytes) {
        return new Message.Append(1, 2, 1, 1, 1, List.of(new Entry(1, 2, EntryType.NORMAL, new byte[bytes])), 0);
    }

    private static Message proposal() {
        return proposal(1);
    }

    private static Message proposal(int bytes) {
        return new Message.Propose(1, 2, List.of(new Message.Payload(EntryType.NORMAL, new byte[bytes])));
    }

    @Test
    void proposalsAndOtherMessagesHaveSeparateLimits() {
        for (int i = 0; i < InboundMessageFilter.MAX_PROPOSALS; i++) {
            assertThat(inboundFilter.admit(proposal())).isTrue();
        }
        assertThat(inboundFilter.admit(proposal())).isFalse();
        for (int i = 0; i < InboundMessageFilter.MAX_OTHER_MESSAGES; i++) {
            assertThat(inboundFilter.admit(heartbeat(2))).isTrue();
        }
        assertThat(inboundFilter.admit(heartbeat(2))).isFalse();
        inboundFilter.release(proposal());
        assertThat(inboundFilter.admit(heartbeat(2))).isFalse();
        assertThat(inboundFilter.admit(proposal())).isTrue();
    }

    @Test
    void aSnapshotWithALargeV2StoreIsAdmittedBesideOtherMessages() {
        var snapshot = new Snapshot(SnapshotMeta.NONE, new byte[(int) NodeLimits.MAX_INBOUND_BYTES + 1]);
        assertThat(inboundFilter.admit(heartbeat(2))).isTrue();
        assertThat(inboundFilter.admit(new Message.InstallSnapshot(1, 2, 1, snapshot)))
                .isTrue();
    }

    @Test
    void bytesAreBoundedAndOneMessageOfAnySizeFits() {
        int half = (int) (NodeLimits.MAX_INBOUND_BYTES / 2);
        assertThat(inboundFilter.admit(append(half))).isTrue();
        assertThat(inboundFilter.admit(append(half))).isFalse();
        inboundFilter.release(append(half));
        var huge = append((int) NodeLimits.MAX_INBOUND_BYTES + 1);
        assertThat(inboundFilter.admit(huge)).isTrue();
        assertThat(inboundFilter.admit(heartbeat(2))).isFalse();
        inboundFilter.release(huge);
        assertThat(inboundFilter.admit(heartbeat(2))).isTrue();
    }

    @Test
    void largeProposalsDoNotCrowdOutHeartbeats() {
        var large = proposal((int) (NodeLimits.MAX_INBOUND_BYTES / 16) - 64);
        for (int i = 0; i < 16; i++) {
            assertThat(inboundFilter.admit(large)).isTrue();
        }
        assertThat(inboundFilter.admit(proposal())).isFalse();
        assertThat(inboundFilter.admit(heartbeat(2))).isTrue();
    }

    @Test
    void onlyAppendsWithEntriesAreDroppedWhileWalIsBehind() {
        var entries = List.of(new Entry(1, 1, EntryType.NORMAL, new byte[1_000]));
        inboundFilter.onQueuedForWal(entries);
        assertThat(inboundFilter.admit(append(1))).isFalse();
        assertThat(inboundFilter.admit(heartbeat(2))).isTrue();
        assertThat(inboundFilter.admit(new Message.Append(1, 2, 1, 0, 0, List.of(), 0)))
                .isTrue();
        inboundFilter.onDurable(entries);
        assertThat(inboundFilter.admit(append(1))).isTrue();
    }

    /// As while a large database is installed.
    @Test
    void appendsAreDroppedAboveUnappliedLimitUnlessTheyBeginATerm() {
        var entries = List.of(new Entry(1, 1, EntryType.NORMAL, new byte[1_000]));
        inboundFilter.onQueuedForApply(entries);
        assertThat(inboundFilter.admit(append(1))).isTrue();
        inboundFilter.onQueuedForApply(entries);
        assertThat(inboundFilter.admit(append(1))).isFalse();
        var newTermEntries = List.of(new Entry(2, 2, EntryType.NORMAL, Entry.NO_DATA));
        assertThat(inboundFilter.admit(new Message.Append(1, 2, 2, 1, 1, newTermEntries, 0)))
                .isTrue();
        assertThat(inboundFilter.admit(heartbeat(2))).isTrue();
        assertThat(inboundFilter.admit(proposal())).isTrue();
        inboundFilter.onApplied(entries);
        assertThat(inboundFilter.admit(append(1))).isTrue();
    }

    @Test
    void whileTheBackendIsBehindAppendsAreDropped() {
        backendIsBehind.set(true);
        assertThat(inboundFilter.admit(append(1))).isFalse();
        assertThat(inboundFilter.admit(proposal()))
                .as("the raft loop delays it")
                .isTrue();
        var newTermEntries = List.of(new Entry(2, 2, EntryType.NORMAL, Entry.NO_DATA));
        assertThat(inboundFilter.admit(new Message.Append(1, 2, 2, 1, 1, newTermEntries, 0)))
                .as("without which nobody could read")
                .isTrue();
        assertThat(inboundFilter.admit(heartbeat(2))).isTrue();
        backendIsBehind.set(false);
        assertThat(inboundFilter.admit(append(1))).isTrue();
    }

    /// An etcd member forwards whatever its own `--max-request-bytes` allows.
    @Test
    void proposalAboveWalEntryLimitIsDropped() {
        assertThat(inboundFilter.admit(proposal(Wal.MAX_ENTRY_BYTES + 1))).isFalse();
        assertThat(inboundFilter.admit(proposal(Wal.MAX_ENTRY_BYTES))).isTrue();
    }

    @Test
    void invalidMessagesAreCountedAndUseNoQueueCapacity() {
        for (int i = 0; i < 2 * InboundMessageFilter.MAX_OTHER_MESSAGES; i++) {
            assertThat(inboundFilter.admit(heartbeat(9))).as("removed").isFalse();
            assertThat(inboundFilter.admit(heartbeat(1))).as("this one").isFalse();
            assertThat(inboundFilter.admit(new Message.TimeoutNow(3, 2, 1)))
                    .as("for another")
                    .isFalse();
        }
        assertThat(inboundFilter.recordInvalid()).isEqualTo(6L * InboundMessageFilter.MAX_OTHER_MESSAGES);
        assertThat(inboundFilter.admit(heartbeat(2))).isTrue();
    }

    @Test
    void ownForwardedProposalAndReadIndexAreAdmitted() {
        assertThat(inboundFilter.admit(new Message.ReadIndex(1, 1, new byte[8])))
                .isTrue();
        assertThat(inboundFilter.admit(
                        new Message.Propose(1, 1, List.of(new Message.Payload(EntryType.NORMAL, new byte[1])))))
                .isTrue();
    }

    @Test
    void congestionIsReportedBeforeAppendsAreDropped() {
        var append = (Message.Append) append(600);
        assertThat(inboundFilter.admit(append)).isTrue();
        assertThat(inboundFilter.isCongested()).isTrue();
        inboundFilter.release(append);
        inboundFilter.onQueuedForWal(append.entries());
        assertThat(inboundFilter.isCongested()).isTrue();
        inboundFilter.onDurable(append.entries());
        assertThat(inboundFilter.isCongested()).isFalse();
    }
}
