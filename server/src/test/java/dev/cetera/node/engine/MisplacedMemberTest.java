package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.cluster.MemberId;
import dev.cetera.config.Clustering;
import dev.cetera.disk.FakeDisk;
import dev.cetera.logs.LogLines;
import dev.cetera.raft.Message;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Members that restart with another disk or address than their cluster expects.
class MisplacedMemberTest {
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void followerWithWipedOrStaleDiskFailsWithLostLogError(boolean empty) throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var follower = cluster.follower();
            var id = MemberId.text(follower.id());
            var staleDisk = follower.disk.copy();
            cluster.leader().put("key", "value");
            cluster.advanceTime(200);
            follower.kill();
            follower.disk = empty ? new FakeDisk(2) : staleDisk.kill();
            follower.config =
                    follower.config.withClustering(Clustering.DEFAULTS.withBeginning(Clustering.Beginning.JOIN));
            follower.start();
            assertThatThrownBy(() -> cluster.advanceTime(900))
                    .isInstanceOf(IOException.class)
                    .hasMessageContainingAll("raft log was lost", "member remove " + id, "member add");
            follower.kill();
        }
    }

    @Test
    void strayHeartbeatsWithCommitBeyondLogDoNotStopFollower() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var follower = cluster.follower();
            cluster.messageFilter = messages -> messages.getFirst() instanceof Message.Heartbeat heartbeat
                    ? List.of(heartbeat, withCommitBeyondLog(heartbeat), withCommitBeyondLog(heartbeat))
                    : messages;
            cluster.advanceTime(2_000);
            var put = follower.put("key", "value");
            cluster.runUntilIdle();
            assertThat(put.values).hasSize(1);
        }
    }

    private static Message withCommitBeyondLog(Message.Heartbeat heartbeat) {
        return new Message.Heartbeat(heartbeat.to(), heartbeat.from(), heartbeat.term(), 1_000, heartbeat.context());
    }

    @ParameterizedTest
    @EnumSource
    void changedPeerUrlLogsMemberUpdateWarning(Clustering.Restart restart) throws Exception {
        try (var cluster = InMemoryCluster.started("a");
                var log = new LogLines("etcdserver")) {
            var member = cluster.member("a");
            var id = MemberId.text(member.id());
            for (var url : List.of("http://a:2380", "http://moved:2380")) {
                assertThat(log.lines).noneMatch(line -> line.contains("member update"));
                member.stop();
                member.config = SteppedEngine.Settings.DEFAULTS
                        .config("a", url)
                        .withClustering(Clustering.DEFAULTS.withRestart(restart));
                member.start();
                cluster.awaitReady();
            }
            assertThat(log.lines)
                    .filteredOn(line -> line.contains("member update " + id + " --peer-urls=http://moved:2380"))
                    .singleElement()
                    .asString()
                    .contains("http://a:2380");
        }
    }
}
