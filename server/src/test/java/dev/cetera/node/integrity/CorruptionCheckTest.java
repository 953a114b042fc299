package dev.cetera.node.integrity;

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
import dev.cetera.node.ForwarderTerm;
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
    private static final long PEER_B = 0xb1;
    private static final long PEER_C = 0xc1;

    private final FakeLocalState localState = new FakeLocalState();
    private final FakePeerClient peerClient = new FakePeerClient();
    private LogLines log;
    private CorruptionCheck check;

    @BeforeEach
    void start() {
        log = new LogLines("etcdserver");
        var members = new Membership(
                List.of(
                        Member.of(SELF, List.of("http://a:1"), "a"),
                        Member.of(PEER_B, List.of("http://b:1", "http://b:2"), "b"),
                        Member.of(PEER_C, List.of("http://c:1"), "c")),
                Set.of(),
                Version.parse("3.6.0"));
        var config = SteppedEngine.Settings.DEFAULTS.config("a", "http://a:1");
        check = new CorruptionCheck(SELF, () -> members, peerClient, localState, config);
    }

    @AfterEach
    void stop() {
        log.close();
    }

    private void stubLocalHashes(KvHash... hashes) {
        localState.hashes.addAll(List.of(hashes));
    }

    private void stubPeerHash(long member, int hash, long revision, long compactRevision) {
        peerClient.responses.put(
                member,
                CompletableFuture.completedFuture(HashKVResponse.newBuilder()
                        .setHeader(ResponseHeader.newBuilder().setRevision(revision))
                        .setHash(hash)
                        .setCompactRevision(compactRevision)
                        .build()));
    }

    private void stubPeerError(long member, PeerException error) {
        peerClient.responses.put(member, CompletableFuture.failedFuture(error));
    }

    // Compaction hashes

    @ParameterizedTest
    @CsvSource({"7, 7, ''", "7, 8, c1", "8, 8, a1", "8, 9, 0"})
    void aCompactionHashOutsideTheMajorityRaisesTheAlarm(int hashOfB, int hashOfC, String expectedAlarms) {
        stubLocalHashes(new KvHash(7, 100, 50));
        stubPeerHash(PEER_B, hashOfB, 120, 50);
        stubPeerHash(PEER_C, hashOfC, 120, 50);
        check.compactHashCheck();
        assertThat(String.join(
                        " ", localState.alarms.stream().map(Long::toHexString).toList()))
                .isEqualTo(expectedAlarms);
    }

    @Test
    void olderCompactionsAreComparedUntilAllMembersConfirmOne() {
        stubLocalHashes(new KvHash(9, 110, 100), new KvHash(7, 100, 50), new KvHash(5, 50, -1));
        stubPeerHash(PEER_B, 7, 120, 50);
        stubPeerHash(PEER_C, 7, 120, 50);
        check.compactHashCheck();
        check.compactHashCheck();
        localState.isLeader = false;
        check.compactHashCheck();
        assertThat(peerClient.requests).containsExactly("b1@110", "c1@110", "b1@100", "c1@100", "b1@110", "c1@110");
        assertThat(localState.alarms).isEmpty();
    }

    @Test
    void anAmbiguousHashIsNotCompared() {
        var ambiguous = new KvHash(7, 100, 50, true);
        stubLocalHashes(ambiguous, ambiguous, ambiguous);
        stubPeerHash(PEER_B, 8, 100, 50);
        stubPeerHash(PEER_C, 7, 100, 50);
        check.initialCheck().join();
        check.periodicCheck();
        assertThat(localState.alarms).isEmpty();
    }

    // Initial check

    @Test
    void initialCheckPassesWithEqualHashes() {
        stubLocalHashes(new KvHash(-7, 100, -1));
        stubPeerHash(PEER_B, -7, 120, -1);
        stubPeerHash(PEER_C, -7, 100, -1);
        check.initialCheck().join();
        assertThat(log.lines)
                .containsExactly(
                        "a1 starting initial corruption check with timeout 7s...",
                        "a1 succeeded on initial corruption checking: no corruption");
        assertThat(peerClient.requests).containsExactly("b1@100", "c1@100");
    }

    @Test
    void initialCheckFailsOnHashMismatchAtSameCompactRevision() {
        stubLocalHashes(new KvHash(-7, 100, 3));
        stubPeerHash(PEER_B, 8, 120, 3);
        stubPeerHash(PEER_C, -7, 100, 3);
        assertThatThrownBy(() -> check.initialCheck().join())
                .cause()
                .isInstanceOf(StartException.class)
                .hasMessage("a1 found data inconsistency with peers");
        assertThat(log.lines)
                .contains("a1's hash 4294967289 != b1's hash 8 (revision 100, peer revision 120, compact revision 3)");
    }

    @Test
    void initialCheckSkipsUnreachableAndIncomparablePeers() {
        stubLocalHashes(new KvHash(-7, 100, 3));
        stubPeerHash(PEER_B, 8, 120, 5);
        stubPeerError(PEER_C, new PeerException("no answer"));
        check.initialCheck().join();
        assertThat(log.lines)
                .contains(
                        "a1 hash-kv error \"no answer\" on peer \"http://c:1\" with revision 100",
                        "a1 cannot check hash of peer(b1): peer has a different compact revision 5 (revision:100)")
                .hasSize(4);
    }

    @Test
    void initialCheckLogsWhichMemberLags() {
        stubLocalHashes(new KvHash(-7, 100, 3));
        stubPeerError(PEER_B, new PeerException(Refusal.FUTURE_REVISION.text(), Refusal.FUTURE_REVISION));
        stubPeerError(PEER_C, new PeerException(Refusal.COMPACTED.text(), Refusal.COMPACTED));
        check.initialCheck().join();
        assertThat(log.lines)
                .contains(
                        "a1 cannot check the hash of peer([\"http://b:1\" \"http://b:2\"]) at revision 100: peer is"
                                + " lagging behind(\"etcdserver: mvcc: required revision is a future revision\")",
                        "a1 cannot check the hash of peer([\"http://c:1\"]) at revision 100: local node is lagging"
                                + " behind(\"etcdserver: mvcc: required revision has been compacted\")");
    }

    // Periodic check

    @Test
    void periodicCheckRaisesAtMostOneAlarmPerRound() {
        stubLocalHashes(new KvHash(-7, 100, 3), new KvHash(9, 110, 3));
        stubPeerHash(PEER_B, 8, 105, 3);
        stubPeerHash(PEER_C, 6, 105, 3);
        check.periodicCheck();
        assertThat(localState.alarms).containsExactly(PEER_B);
        assertThat(log.lines)
                .containsExactly(
                        "hash 8 at revision 100 from member b1, expected hash 4294967289",
                        "hash 6 at revision 100 from member c1, expected hash 4294967289");
    }

    @Test
    void peerWithRevisionAheadOfLeaderGetsCorruptAlarm() {
        stubLocalHashes(new KvHash(-7, 100, 3), new KvHash(9, 110, 4));
        stubPeerHash(PEER_B, -7, 111, 3);
        stubPeerHash(PEER_C, 5, 110, 5);
        check.periodicCheck();
        assertThat(localState.alarms).containsExactly(PEER_B);
        assertThat(log.lines)
                .containsExactly(
                        "revision 111 from member b1, expected at most 110",
                        "compact revision 5 from member c1, expected at most 4");
    }

    @Test
    void leaderWithUnstableHashRaisesCorruptAlarmForItself() {
        stubLocalHashes(new KvHash(-7, 100, 3), new KvHash(9, 100, 3));
        stubPeerHash(PEER_B, -7, 100, 3);
        stubPeerError(PEER_C, new PeerException("no answer"));
        check.periodicCheck();
        assertThat(localState.alarms).containsExactly(SELF);
        assertThat(log.lines).contains("mismatched hashes 4294967289 and 9 for revision 100");
    }

    @Test
    void hashAtDifferentCompactRevisionRaisesNoAlarm() {
        stubLocalHashes(new KvHash(-7, 100, 3), new KvHash(9, 110, 5));
        stubPeerHash(PEER_B, 8, 105, 5);
        stubPeerHash(PEER_C, -7, 90, 3);
        check.periodicCheck();
        assertThat(localState.alarms).isEmpty();
        assertThat(log.lines).isEmpty();
    }

    @Test
    void onlyTheLeaderChecksAndOneRoundAtATime() {
        localState.isLeader = false;
        check.periodicCheck();
        assertThat(peerClient.requests).isEmpty();
        localState.isLeader = true;
        stubLocalHashes(new KvHash(1, 100, 3), new KvHash(1, 100, 3), new KvHash(1, 100, 3), new KvHash(1, 100, 3));
        var pendingResponse = new CompletableFuture<HashKVResponse>();
        peerClient.responses.put(PEER_B, pendingResponse);
        stubPeerError(PEER_C, new PeerException("no answer"));
        check.periodicCheck();
        check.periodicCheck();
        assertThat(peerClient.requests).hasSize(2);
        pendingResponse.completeExceptionally(new PeerException("late"));
        check.periodicCheck();
        assertThat(peerClient.requests).hasSize(4);
    }

    @Test
    void periodicCheckRaisesNoAlarmIfLinearizableReadFails() {
        stubLocalHashes(new KvHash(-7, 100, 3), new KvHash(9, 110, 3));
        stubPeerHash(PEER_B, 8, 105, 3);
        stubPeerError(PEER_C, new PeerException("no answer"));
        localState.linearizeError = Refusal.TIMED_OUT;
        check.periodicCheck();
        assertThat(localState.alarms).isEmpty();
        localState.linearizeError = null;
        localState.hashes.clear();
        stubLocalHashes(new KvHash(-7, 100, 3), new KvHash(9, 110, 3));
        check.periodicCheck();
        assertThat(localState.alarms).containsExactly(PEER_B);
    }

    private static final class FakeLocalState implements CorruptionCheck.LocalState {
        final Queue<KvHash> hashes = new ArrayDeque<>();
        final List<Long> alarms = new ArrayList<>();
        boolean isLeader = true;

        @org.jspecify.annotations.Nullable
        Refusal linearizeError;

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
            var refusal = linearizeError;
            if (refusal == null) {
                callback.onSuccess(1L);
            } else {
                callback.onError(refusal);
            }
        }

        @Override
        public boolean isLeader() {
            return isLeader;
        }

        @Override
        public void raiseCorrupt(long member) {
            alarms.add(member);
        }
    }

    private static final class FakePeerClient implements PeerClient {
        final Map<Long, CompletableFuture<HashKVResponse>> responses = new HashMap<>();
        final List<String> requests = new ArrayList<>();

        @Override
        public CompletableFuture<HashKVResponse> hashKv(Member member, long revision) {
            requests.add(Long.toHexString(member.id()) + "@" + revision);
            return java.util.Objects.requireNonNull(responses.get(member.id())).copy();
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
        public CompletableFuture<Long> renew(Member leader, long lease, ForwarderTerm forwarder) {
            return NONE.renew(leader, lease, forwarder);
        }

        @Override
        public CompletableFuture<LeaseTimeToLiveResponse> timeToLive(Member leader, LeaseTimeToLiveRequest request) {
            return NONE.timeToLive(leader, request);
        }
    }
}
