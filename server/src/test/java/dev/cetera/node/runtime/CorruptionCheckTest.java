package dev.cetera.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.Membership;
import dev.cetera.logs.LogLines;
import dev.cetera.mvcc.KvHash;
import dev.cetera.node.Callback;
import dev.cetera.node.StartException;
import dev.cetera.node.engine.SteppedEngine;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.PeerException;
import dev.cetera.version.Version;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CorruptionCheckTest {
    private static final long SELF = 0xa1;
    private static final long B = 0xb1;
    private static final long C = 0xc1;

    private final Own own = new Own();
    private final Others others = new Others();
    private LogLines log;
    private CorruptionCheck check;

    @BeforeEach
    void start() {
        log = new LogLines("etcdserver");
        var members = new Membership(
                List.of(
                        Member.of(SELF, List.of("http://a:1"), "a"),
                        Member.of(B, List.of("http://b:1", "http://b:2"), "b"),
                        Member.of(C, List.of("http://c:1"), "c")),
                Set.of(),
                Version.parse("3.6.0"));
        var config = SteppedEngine.Settings.DEFAULTS.config("a", "http://a:1");
        check = new CorruptionCheck(SELF, () -> members, others, own, config);
    }

    @AfterEach
    void stop() {
        log.close();
    }

    private void selfIs(KvHash... hashes) {
        own.hashes.addAll(List.of(hashes));
    }

    private void says(long member, int hash, long revision, long compactRevision) {
        others.answers.put(
                member,
                CompletableFuture.completedFuture(HashKVResponse.newBuilder()
                        .setHeader(ResponseHeader.newBuilder().setRevision(revision))
                        .setHash(hash)
                        .setCompactRevision(compactRevision)
                        .build()));
    }

    private void refuses(long member, PeerException why) {
        others.answers.put(member, CompletableFuture.failedFuture(why));
    }

    // Compaction hashes

    @ParameterizedTest
    @CsvSource({"7, 7, ''", "7, 8, c1", "8, 8, a1", "8, 9, 0"})
    void aCompactionHashOutsideTheMajorityRaisesTheAlarm(int ofB, int ofC, String accused) {
        selfIs(new KvHash(7, 100, 50));
        says(B, ofB, 120, 50);
        says(C, ofC, 120, 50);
        check.compactionRound();
        assertThat(String.join(" ", own.alarms.stream().map(Long::toHexString).toList()))
                .isEqualTo(accused);
    }

    @Test
    void olderCompactionsAreComparedUntilAllMembersConfirmOne() {
        selfIs(new KvHash(9, 110, 100), new KvHash(7, 100, 50), new KvHash(5, 50, -1));
        says(B, 7, 120, 50);
        says(C, 7, 120, 50);
        check.compactionRound();
        check.compactionRound();
        own.leads = false;
        check.compactionRound();
        assertThat(others.asked).containsExactly("b1@110", "c1@110", "b1@100", "c1@100", "b1@110", "c1@110");
        assertThat(own.alarms).isEmpty();
    }

    @Test
    void anAmbiguousHashIsNotCompared() {
        var ambiguous = new KvHash(7, 100, 50, true);
        selfIs(ambiguous, ambiguous, ambiguous);
        says(B, 8, 100, 50);
        says(C, 7, 100, 50);
        check.initial().join();
        check.round();
        assertThat(own.alarms).isEmpty();
    }

    // Initial check

    @Test
    void equalHashesPass() {
        selfIs(new KvHash(-7, 100, -1));
        says(B, -7, 120, -1);
        says(C, -7, 100, -1);
        check.initial().join();
        assertThat(log.lines)
                .containsExactly(
                        "a1 starting initial corruption check with timeout 7s...",
                        "a1 succeeded on initial corruption checking: no corruption");
        assertThat(others.asked).containsExactly("b1@100", "c1@100");
    }

    @Test
    void anotherHashOfTheSameRevisionAndCompactionForbidsTheStart() {
        selfIs(new KvHash(-7, 100, 3));
        says(B, 8, 120, 3);
        says(C, -7, 100, 3);
        assertThatThrownBy(() -> check.initial().join())
                .cause()
                .isInstanceOf(StartException.class)
                .hasMessage("a1 found data inconsistency with peers");
        assertThat(log.lines)
                .contains("a1's hash 4294967289 != b1's hash 8 (revision 100, peer revision 120, compact revision 3)");
    }

    @Test
    void whoCanNotBeComparedIsPassedOver() {
        selfIs(new KvHash(-7, 100, 3));
        says(B, 8, 120, 5);
        refuses(C, new PeerException("no answer"));
        check.initial().join();
        assertThat(log.lines)
                .contains(
                        "a1 hash-kv error \"no answer\" on peer \"http://c:1\" with revision 100",
                        "a1 cannot check hash of peer(b1): peer has a different compact revision 5 (revision:100)")
                .hasSize(4);
    }

    @Test
    void whoLagsIsNamed() {
        selfIs(new KvHash(-7, 100, 3));
        refuses(B, new PeerException(Refusal.FUTURE_REVISION.text(), Refusal.FUTURE_REVISION));
        refuses(C, new PeerException(Refusal.COMPACTED.text(), Refusal.COMPACTED));
        check.initial().join();
        assertThat(log.lines)
                .contains(
                        "a1 cannot check the hash of peer([\"http://b:1\" \"http://b:2\"]) at revision 100: peer is"
                                + " lagging behind(\"etcdserver: mvcc: required revision is a future revision\")",
                        "a1 cannot check the hash of peer([\"http://c:1\"]) at revision 100: local node is lagging"
                                + " behind(\"etcdserver: mvcc: required revision has been compacted\")");
    }

    // Periodic check

    @Test
    void oneAlarmIsRaisedForARound() {
        selfIs(new KvHash(-7, 100, 3), new KvHash(9, 110, 3));
        says(B, 8, 105, 3);
        says(C, 6, 105, 3);
        check.round();
        assertThat(own.alarms).containsExactly(B);
        assertThat(log.lines)
                .containsExactly(
                        "hash 8 at revision 100 from member b1, expected hash 4294967289",
                        "hash 6 at revision 100 from member c1, expected hash 4294967289");
    }

    @Test
    void whoIsAheadOfTheLeaderIsSuspected() {
        selfIs(new KvHash(-7, 100, 3), new KvHash(9, 110, 4));
        says(B, -7, 111, 3);
        says(C, 5, 110, 5);
        check.round();
        assertThat(own.alarms).containsExactly(B);
        assertThat(log.lines)
                .containsExactly(
                        "revision 111 from member b1, expected at most 110",
                        "compact revision 5 from member c1, expected at most 4");
    }

    @Test
    void aLeaderThatDiffersFromItselfRaisesTheAlarmForItself() {
        selfIs(new KvHash(-7, 100, 3), new KvHash(9, 100, 3));
        says(B, -7, 100, 3);
        refuses(C, new PeerException("no answer"));
        check.round();
        assertThat(own.alarms).containsExactly(SELF);
        assertThat(log.lines).contains("mismatched hashes 4294967289 and 9 for revision 100");
    }

    @Test
    void anotherCompactionIsNoCorruption() {
        selfIs(new KvHash(-7, 100, 3), new KvHash(9, 110, 5));
        says(B, 8, 105, 5);
        says(C, -7, 90, 3);
        check.round();
        assertThat(own.alarms).isEmpty();
        assertThat(log.lines).isEmpty();
    }

    @Test
    void onlyTheLeaderChecksAndOneRoundAtATime() {
        own.leads = false;
        check.round();
        assertThat(others.asked).isEmpty();
        own.leads = true;
        selfIs(new KvHash(1, 100, 3), new KvHash(1, 100, 3), new KvHash(1, 100, 3), new KvHash(1, 100, 3));
        var late = new CompletableFuture<HashKVResponse>();
        others.answers.put(B, late);
        refuses(C, new PeerException("no answer"));
        check.round();
        check.round();
        assertThat(others.asked).hasSize(2);
        late.completeExceptionally(new PeerException("late"));
        check.round();
        assertThat(others.asked).hasSize(4);
    }

    @Test
    void aRoundThatCanNotReadEndsWithoutAnAlarm() {
        selfIs(new KvHash(-7, 100, 3), new KvHash(9, 110, 3));
        says(B, 8, 105, 3);
        refuses(C, new PeerException("no answer"));
        own.linearization = Refusal.TIMED_OUT;
        check.round();
        assertThat(own.alarms).isEmpty();
        own.linearization = null;
        own.hashes.clear();
        selfIs(new KvHash(-7, 100, 3), new KvHash(9, 110, 3));
        check.round();
        assertThat(own.alarms).containsExactly(B);
    }

    private static final class Own implements CorruptionCheck.LocalState {
        final Queue<KvHash> hashes = new ArrayDeque<>();
        final List<Long> alarms = new ArrayList<>();
        boolean leads = true;

        @org.jspecify.annotations.Nullable
        Refusal linearization;

        @Override
        public CompletableFuture<KvHash> hash() {
            return CompletableFuture.completedFuture(hashes.remove());
        }

        @Override
        public List<KvHash> compactionHashes(long afterRevision) {
            return hashes.stream()
                    .filter(hash -> hash.revision() > afterRevision)
                    .toList();
        }

        @Override
        public void linearize(Callback<Long> callback) {
            var refusal = linearization;
            if (refusal == null) {
                callback.done(1L);
            } else {
                callback.refused(refusal);
            }
        }

        @Override
        public boolean leads() {
            return leads;
        }

        @Override
        public void raiseCorrupt(long member) {
            alarms.add(member);
        }
    }

    private static final class Others implements PeerClient {
        final Map<Long, CompletableFuture<HashKVResponse>> answers = new HashMap<>();
        final List<String> asked = new ArrayList<>();

        @Override
        public CompletableFuture<HashKVResponse> hashKv(Member member, long revision) {
            asked.add(Long.toHexString(member.id()) + "@" + revision);
            return java.util.Objects.requireNonNull(answers.get(member.id())).copy();
        }

        @Override
        public CompletableFuture<Versions> versions(Member member) {
            return NONE.versions(member);
        }

        @Override
        public CompletableFuture<ClusterView> members(String peerUrl) {
            return NONE.members(peerUrl);
        }

        @Override
        public CompletableFuture<List<Member>> promote(Member leader, long learner, @Nullable String token) {
            return NONE.promote(leader, learner, token);
        }

        @Override
        public CompletableFuture<Long> renew(Member leader, long lease) {
            return NONE.renew(leader, lease);
        }

        @Override
        public CompletableFuture<LeaseTimeToLiveResponse> timeToLive(Member leader, LeaseTimeToLiveRequest request) {
            return NONE.timeToLive(leader, request);
        }
    }
}
