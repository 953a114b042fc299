package dev.cetera.node.autopilot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.mvcc.KvHash;
import java.util.List;
import org.junit.jupiter.api.Test;

class HashCheckTest {
    private static final KvHash OWN = new KvHash(1, 10, 5);

    private static HashKVResponse peer(int hash, long compactRevision) {
        return HashKVResponse.newBuilder()
                .setHash(hash)
                .setCompactRevision(compactRevision)
                .build();
    }

    @Test
    void onlyAMajorityWithAnotherComparableHashCounts() {
        var other = peer(2, 5);
        assertThat(HashCheck.verdict(OWN, List.of(other, other), 3)).isEqualTo(HashCheck.Verdict.MINORITY);
        assertThat(HashCheck.verdict(OWN, List.of(other, peer(1, 5)), 3)).isEqualTo(HashCheck.Verdict.AGREES);
        assertThat(List.of(
                        HashCheck.verdict(OWN, List.of(other, other), 5),
                        HashCheck.verdict(OWN, List.of(other, peer(3, 5)), 3),
                        HashCheck.verdict(OWN, List.of(other, peer(2, 6)), 3),
                        HashCheck.verdict(new KvHash(1, 10, 5, true), List.of(other, other), 3)))
                .containsOnly(HashCheck.Verdict.INCONCLUSIVE);
    }
}
