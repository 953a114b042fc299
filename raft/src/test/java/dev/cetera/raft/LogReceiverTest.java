package dev.cetera.raft;

import static dev.cetera.raft.IsolatedMember.append;
import static dev.cetera.raft.IsolatedMember.entry;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class LogReceiverTest {
    private final IsolatedMember follower = IsolatedMember.withLog();

    private static Message accepted(long leader, long term, long index) {
        return new Message.AppendAccepted(leader, 1, term, index);
    }

    @Test
    void commitOnlyAppendGetsNoResponseButRepeatedProbeDoes() {
        assertThat(follower.receive(append(2, 2, 1, 1, 1, entry(2, 2)))).containsExactly(accepted(2, 2, 2));

        assertThat(follower.receive(append(2, 2, 2, 2, 2))).isEmpty();
        assertThat(follower.commit()).isEqualTo(2);
        assertThat(follower.receive(append(2, 2, 2, 2, 2))).containsExactly(accepted(2, 2, 2));
    }

    @Test
    void commitOnlyAppendFromNewLeaderGetsResponse() {
        follower.receive(append(2, 2, 1, 1, 1, entry(2, 2)));

        assertThat(follower.receive(append(3, 3, 2, 2, 2))).containsExactly(accepted(3, 3, 2));
    }
}
