package dev.cetera.node.autopilot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.cluster.Member;
import dev.cetera.mvcc.KvHash;
import dev.cetera.node.integrity.PeerHashes;
import dev.cetera.node.integrity.PeerHashes.PeerHash;
import java.util.List;
import org.junit.jupiter.api.Test;

class HashCheckTest {
    private static final KvHash LOCAL_HASH = new KvHash(1, 10, 5);

    private static PeerHash peerHash(int hash, long compactRevision) {
        var response = HashKVResponse.newBuilder().setHash(hash).setCompactRevision(compactRevision);
        return new PeerHash(Member.of(2, List.of("http://b:1"), "b"), response.build(), null);
    }

    private static HashCheck.Verdict verdict(KvHash own, List<PeerHash> peers, int voters) {
        return HashCheck.verdict(1, own, new PeerHashes(peers), voters);
    }

    @Test
    void minorityVerdictNeedsMajorityWithSameOtherComparableHash() {
        var differing = peerHash(2, 5);
        assertThat(verdict(LOCAL_HASH, List.of(differing, differing), 3)).isEqualTo(HashCheck.Verdict.MINORITY);
        assertThat(verdict(LOCAL_HASH, List.of(differing, peerHash(1, 5)), 3)).isEqualTo(HashCheck.Verdict.AGREES);
        assertThat(List.of(
                        verdict(LOCAL_HASH, List.of(differing, differing), 5),
                        verdict(LOCAL_HASH, List.of(differing, peerHash(3, 5)), 3),
                        verdict(LOCAL_HASH, List.of(differing, peerHash(2, 6)), 3),
                        verdict(new KvHash(1, 10, 5, true), List.of(differing, differing), 3)))
                .containsOnly(HashCheck.Verdict.INCONCLUSIVE);
    }
}
