package dev.cetera.node.join;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.ceterapb.JoinRequest;
import dev.cetera.api.ceterapb.JoinResponse;
import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.bolt.ShrinkPolicy;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.UrlResolver;
import dev.cetera.config.Clustering;
import dev.cetera.config.Retention;
import dev.cetera.config.Settings;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.OpenMode;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.ForwarderTerm;
import dev.cetera.node.bootstrap.ClusterHistory;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.wal.Wal;
import dev.cetera.wal.WalOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Member `b` joins a cluster whose leader `a` admits it at once. The election timeout is one second.
class JoinerTest {
    private static final Member LEADER_MEMBER = new Member(1, List.of("http://a:1"), "a", List.of("http://a:2"), false);
    private static final long BACKEND_BYTES = 30 << 20;

    private static MemberConfig config(String initialCluster) {
        return new MemberConfig(
                "b",
                Path.of("/data"),
                null,
                List.of("http://b:2"),
                List.of("http://b:1"),
                initialCluster,
                "production",
                100,
                10,
                true,
                0,
                5,
                5,
                0,
                1_500_000,
                Clustering.DEFAULTS,
                Retention.ALL,
                ShrinkPolicy.NEVER,
                Settings.DEFAULTS);
    }

    private MemberConfig config = config("a=http://a:1,b=http://b:1");
    private UrlResolver resolver = UrlResolver.NONE;
    private final FakeDisk disk = new FakeDisk(1);
    private final Random random = new Random(1);
    private final FakeLeader leader = new FakeLeader();
    private BootstrapPermission bootstrapPermission = new BootstrapPermission.Allowed();
    private long nanos = Duration.ofDays(1000).toNanos();

    private static final class FakeLeader implements PeerClient {
        final List<JoinRequest> requests = new ArrayList<>();
        long clusterId = 7;
        String token = "production";

        @Override
        public CompletableFuture<MemberReport> report(String peerUrl) {
            return CompletableFuture.completedFuture(MemberReport.newBuilder()
                    .setState(MemberReport.State.RUNNING)
                    .setID(LEADER_MEMBER.id())
                    .setLeader(LEADER_MEMBER.id())
                    .setName(LEADER_MEMBER.name())
                    .setAutopilot(true)
                    .setBackendBytes(BACKEND_BYTES)
                    .addTokenHashes(ClusterHistory.tokenHash(token))
                    .build());
        }

        @Override
        public CompletableFuture<ClusterView> members(String peerUrl) {
            var members = requests.isEmpty()
                    ? List.of(LEADER_MEMBER)
                    : List.of(LEADER_MEMBER, Member.of(requests.getLast().getID(), List.of("http://b:1"), "b"));
            return CompletableFuture.completedFuture(new ClusterView(clusterId, members));
        }

        @Override
        public CompletableFuture<Versions> versions(Member member) {
            return CompletableFuture.completedFuture(new Versions("3.7.5", "3.7.0"));
        }

        @Override
        public CompletableFuture<JoinResponse> join(String peerUrl, JoinRequest request) {
            requests.add(request);
            return CompletableFuture.completedFuture(JoinResponse.getDefaultInstance());
        }

        @Override
        public CompletableFuture<Long> renew(Member leader, long lease, ForwarderTerm forwarder) {
            return NONE.renew(leader, lease, forwarder);
        }

        @Override
        public CompletableFuture<LeaseTimeToLiveResponse> timeToLive(Member leader, LeaseTimeToLiveRequest request) {
            return NONE.timeToLive(leader, request);
        }

        @Override
        public CompletableFuture<List<Member>> promote(Member leader, long learner, @Nullable String token) {
            return NONE.promote(leader, learner, token);
        }

        @Override
        public CompletableFuture<HashKVResponse> hashKv(Member member, long revision) {
            return NONE.hashKv(member, revision);
        }
    }

    private Joiner open(String damage) throws IOException {
        var time = new TimeSource() {
            @Override
            public long nanos() {
                return nanos;
            }

            @Override
            public long unixNanos() {
                return nanos;
            }
        };
        leader.requests.clear();
        var environment = new Joiner.Environment(
                disk, new WalOptions(4096), time, random, _ -> {}, request -> request, bootstrapPermission, resolver);
        return Objects.requireNonNull(Joiner.open(config, environment, damage));
    }

    /// Makes an attempt each second. Returns the seconds before the one that sent the request, or -1 after a minute.
    private int secondsToJoin(Joiner joiner) {
        for (int seconds = 0; seconds < 60; seconds++) {
            if (joiner.attempt(leader, Runnable::run).join()) {
                return seconds - 1;
            }
            nanos += Duration.ofSeconds(1).toNanos();
        }
        return -1;
    }

    @Test
    void replacementsBackOffAndStopUntilADayHasPassed() throws Exception {
        assertThat(secondsToJoin(open(""))).isZero();
        for (int pauseSeconds : List.of(0, 10, 20, 40)) {
            assertThat(secondsToJoin(open("bad checksum"))).isEqualTo(pauseSeconds);
        }
        assertThatThrownBy(() -> open("bad checksum"))
                .hasMessageContainingAll("bad checksum", "4 times in a row", "the disk of /data");

        nanos += Duration.ofDays(1).toNanos();
        assertThat(secondsToJoin(open("bad checksum"))).isZero();
    }

    @Test
    void aDamagedMemberWaitsForSpaceBeforeItAsksToBeReplaced() throws Exception {
        assertThat(secondsToJoin(open(""))).isZero();
        disk.limitCapacity(BACKEND_BYTES);
        var joiner = open("bad checksum");

        assertThat(secondsToJoin(joiner)).isNegative();
        assertThat(leader.requests).isEmpty();
        assertThat(joiner.report().getActivity()).contains("31 MiB of free space in /data");

        disk.limitCapacity(2 * BACKEND_BYTES);
        assertThat(secondsToJoin(joiner)).isZero();
    }

    @Test
    void aMemberThatMustNotBootstrapPreventsTheBootstrapOfOthersAndJoins() throws Exception {
        assertThat(open("").report().getInitialCluster()).isNotEmpty();
        bootstrapPermission = new BootstrapPermission.Refused("its data is elsewhere");
        var joiner = open("");

        assertThat(joiner.report().getInitialCluster()).isEmpty();
        assertThat(secondsToJoin(joiner)).isZero();
    }

    @Test
    void noJoinRequestIsSentToClusterWithAnotherToken() throws Exception {
        leader.token = "test";
        var joiner = open("");

        assertThat(secondsToJoin(joiner)).isNegative();
        assertThat(leader.requests).isEmpty();
        assertThat(joiner.report().getActivity()).contains("another --initial-cluster-token");
    }

    @Test
    void aDirectoryIsNotSetAsideForAnotherCluster() throws Exception {
        assertThat(secondsToJoin(open(""))).isZero();
        leader.clusterId = 8;

        assertThat(secondsToJoin(open("bad checksum"))).isNegative();
        assertThat(leader.requests).isEmpty();
        assertThat(disk.exists(Damage.copyDir(config))).isFalse();
    }

    @Test
    void joinResumesFromAutopilotFileWithoutClusterHistory() throws Exception {
        disk.createDirectories(config.memberDir());
        try (var file = disk.open(config.memberDir().resolve("autopilot"), OpenMode.CREATE)) {
            var json = "{\"joinID\":\"2b\",\"damage\":\"\",\"knownPeerURLs\":[\"http://a:1\"],\"members\":[]}\n";
            file.write(ByteBuffer.wrap(json.getBytes(StandardCharsets.UTF_8)), 0);
        }

        assertThat(secondsToJoin(open(""))).isZero();
        assertThat(leader.requests).extracting(JoinRequest::getID).containsExactly(0x2bL);
    }

    @Test
    void copiedSettingsDoNotBootstrapButStillJoin() throws Exception {
        config = config("b=http://other:1");
        var alone = open("");
        assertThatThrownBy(() -> secondsToJoin(alone))
                .hasMessageContaining("--initial-cluster has b=http://other:1 but missing from");
        assertThat(Wal.exists(disk, config.effectiveWalDir())).isFalse();

        config = config("a=http://a:1,b=http://other:1");
        assertThat(secondsToJoin(open(""))).isZero();
    }

    @Test
    void anotherNameOfTheAdvertisedAddressBootstraps() throws Exception {
        config = config("b=http://alias:1");
        resolver = _ -> List.of("http://10.0.0.1:1");

        assertThat(secondsToJoin(open(""))).isPositive();
        assertThat(Wal.exists(disk, config.effectiveWalDir())).isTrue();
    }
}
