package dev.cetera.node.integrity;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.mvcc.KvHash;
import dev.cetera.node.integrity.HashTally.Result;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HashTallyTest {
    private static HashKVResponse response(int hash, long compactRevision, long currentRevision) {
        return HashKVResponse.newBuilder()
                .setHeader(ResponseHeader.newBuilder().setRevision(currentRevision))
                .setHash(hash)
                .setCompactRevision(compactRevision)
                .build();
    }

    /// This member has hash 1. A peer is `c` for Cetera or `e` for etcd, and its hash.
    @ParameterizedTest
    @CsvSource({
        "3, true,  c1,          AGREED",
        "3, true,  c2 e1,       AGREED",
        "3, true,  c2 c2,       OUTVOTED",
        "3, true,  c2 e2,       OUTVOTED_WITH_ETCD",
        "3, true,  c2 c3,       UNDECIDED",
        "4, true,  c2 c2 c1,    UNDECIDED",
        "5, true,  c2 c2,       UNDECIDED",
        "5, true,  c2 c2 c3 e2, OUTVOTED_WITH_ETCD",
        "3, false, c1,          UNDECIDED",
        "3, false, c1 c2 c2,    OUTVOTED"
    })
    void aResultNeedsAMajorityOfVotersWithOneHash(int voters, boolean isVoter, String peers, String expected) {
        var tally = new HashTally(new KvHash(1, 10, 5), isVoter, voters);
        for (var peer : peers.split(" ", -1)) {
            tally.add(2, response(peer.charAt(1) - '0', 5, 12), peer.startsWith("c"));
        }

        assertThat(tally.result()).isEqualTo(Result.valueOf(expected));
    }

    @Test
    void hashOfOtherRevisionsIsNotCounted() {
        var tally = new HashTally(new KvHash(1, 10, 10), true, 3);
        assertThat(tally.requestedRevision()).isZero();
        tally.add(2, response(2, 5, 10), true);
        tally.add(3, response(2, 10, 11), true);
        assertThat(tally.hasDifference()).isFalse();

        tally.add(2, response(2, 10, 10), true);
        assertThat(tally.hasDifference()).isTrue();
    }
}
