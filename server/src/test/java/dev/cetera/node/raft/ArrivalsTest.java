package dev.cetera.node.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.cluster.Membership;
import dev.cetera.node.spi.Sizes;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.Message;
import dev.cetera.wal.Wal;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class ArrivalsTest {
    private final AtomicBoolean backendIsBehind = new AtomicBoolean();
    private final Arrivals arrivals = new Arrivals(
            1,
            () -> new Membership(List.of(), Set.of(9L), null),
            Sizes.MAX_INBOUND_BYTES,
            1_000,
            2_000,
            backendIsBehind::get);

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
    void proposalsDoNotKeepTheRestOut() {
        for (int i = 0; i < Arrivals.MAX_PROPOSALS; i++) {
            assertThat(arrivals.admit(proposal())).isTrue();
        }
        assertThat(arrivals.admit(proposal())).isFalse();
        for (int i = 0; i < Arrivals.MAX_OTHERS; i++) {
            assertThat(arrivals.admit(heartbeat(2))).isTrue();
        }
        assertThat(arrivals.admit(heartbeat(2))).isFalse();
        arrivals.release(proposal());
        assertThat(arrivals.admit(heartbeat(2))).isFalse();
        assertThat(arrivals.admit(proposal())).isTrue();
    }

    @Test
    void bytesAreBoundedAndOneMessageOfAnySizeFits() {
        int half = (int) (Sizes.MAX_INBOUND_BYTES / 2);
        assertThat(arrivals.admit(append(half))).isTrue();
        assertThat(arrivals.admit(append(half))).isFalse();
        arrivals.release(append(half));
        var huge = append((int) Sizes.MAX_INBOUND_BYTES + 1);
        assertThat(arrivals.admit(huge)).isTrue();
        assertThat(arrivals.admit(heartbeat(2))).isFalse();
        arrivals.release(huge);
        assertThat(arrivals.admit(heartbeat(2))).isTrue();
    }

    @Test
    void largeProposalsDoNotKeepHeartbeatsOut() {
        var large = proposal((4 << 20) - 64);
        for (int i = 0; i < 16; i++) {
            assertThat(arrivals.admit(large)).isTrue();
        }
        assertThat(arrivals.admit(proposal())).isFalse();
        assertThat(arrivals.admit(heartbeat(2))).isTrue();
    }

    @Test
    void whileTheDiskIsBehindNoEntriesComeInAndAllElseDoes() {
        var entries = List.of(new Entry(1, 1, EntryType.NORMAL, new byte[1_000]));
        arrivals.writing(entries);
        assertThat(arrivals.admit(append(1))).isFalse();
        assertThat(arrivals.admit(heartbeat(2))).isTrue();
        assertThat(arrivals.admit(new Message.Append(1, 2, 1, 0, 0, List.of(), 0)))
                .isTrue();
        arrivals.written(entries);
        assertThat(arrivals.admit(append(1))).isTrue();
    }

    /// As while a large database is installed.
    @Test
    void whileTooMuchIsNotAppliedNoEntriesComeInButThoseThatBeginATerm() {
        var entries = List.of(new Entry(1, 1, EntryType.NORMAL, new byte[1_000]));
        arrivals.applying(entries);
        assertThat(arrivals.admit(append(1))).isTrue();
        arrivals.applying(entries);
        assertThat(arrivals.admit(append(1))).isFalse();
        var ofNewTerm = List.of(new Entry(2, 2, EntryType.NORMAL, Entry.NO_DATA));
        assertThat(arrivals.admit(new Message.Append(1, 2, 2, 1, 1, ofNewTerm, 0)))
                .isTrue();
        assertThat(arrivals.admit(heartbeat(2))).isTrue();
        assertThat(arrivals.admit(proposal())).isTrue();
        arrivals.applied(entries);
        assertThat(arrivals.admit(append(1))).isTrue();
    }

    @Test
    void whileTheBackendFileIsBehindNothingComesInThatChangesIt() {
        backendIsBehind.set(true);
        assertThat(arrivals.admit(append(1))).isFalse();
        assertThat(arrivals.admit(proposal())).isFalse();
        var ofNewTerm = List.of(new Entry(2, 2, EntryType.NORMAL, Entry.NO_DATA));
        assertThat(arrivals.admit(new Message.Append(1, 2, 2, 1, 1, ofNewTerm, 0)))
                .as("without which nobody could read")
                .isTrue();
        assertThat(arrivals.admit(heartbeat(2))).isTrue();
        backendIsBehind.set(false);
        assertThat(arrivals.admit(append(1))).isTrue();
        assertThat(arrivals.admit(proposal())).isTrue();
    }

    /// A member of etcd passes on what its own flag allows.
    @Test
    void aProposalThatIsTooLargeForTheLogStaysOut() {
        assertThat(arrivals.admit(proposal(Wal.MAX_ENTRY_BYTES + 1))).isFalse();
        assertThat(arrivals.admit(proposal(Wal.MAX_ENTRY_BYTES))).isTrue();
    }

    @Test
    void strangersAreCountedAndTakeNoRoom() {
        for (int i = 0; i < 2 * Arrivals.MAX_OTHERS; i++) {
            assertThat(arrivals.admit(heartbeat(9))).as("removed").isFalse();
            assertThat(arrivals.admit(heartbeat(1))).as("this one").isFalse();
            assertThat(arrivals.admit(new Message.TimeoutNow(3, 2, 1)))
                    .as("for another")
                    .isFalse();
        }
        assertThat(arrivals.refused()).isEqualTo(6L * Arrivals.MAX_OTHERS);
        assertThat(arrivals.admit(heartbeat(2))).isTrue();
    }

    @Test
    void whatThisMemberAskedMayComeBackToItWhenItLeadsByNow() {
        assertThat(arrivals.admit(new Message.ReadIndex(1, 1, new byte[8]))).isTrue();
        assertThat(arrivals.admit(
                        new Message.Propose(1, 1, List.of(new Message.Payload(EntryType.NORMAL, new byte[1])))))
                .isTrue();
    }
}
