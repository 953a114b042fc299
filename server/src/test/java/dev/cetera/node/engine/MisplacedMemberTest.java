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
    void aFollowerWhoseDiskIsEmptyOrAnOldCopyEnds(boolean empty) throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var follower = cluster.follower();
            var id = MemberId.text(follower.id());
            var copy = follower.disk.copy();
            cluster.leader().put("key", "value");
            cluster.pass(200);
            follower.kill();
            follower.disk = empty ? new FakeDisk(2) : copy.kill();
            follower.config =
                    follower.config.withClustering(Clustering.DEFAULTS.withBeginning(Clustering.Beginning.JOIN));
            follower.start();
            assertThatThrownBy(() -> cluster.pass(900))
                    .isInstanceOf(IOException.class)
                    .hasMessageContainingAll("raft log was lost", "member remove " + id, "member add");
            follower.kill();
        }
    }

    @Test
    void strayHeartbeatsBeyondTheLogDoNotEndAFollower() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var follower = cluster.follower();
            cluster.weather = messages -> messages.getFirst() instanceof Message.Heartbeat real
                    ? List.of(real, beyond(real), beyond(real))
                    : messages;
            cluster.pass(2_000);
            var put = follower.put("key", "value");
            cluster.settle();
            assertThat(put.values).hasSize(1);
        }
    }

    private static Message beyond(Message.Heartbeat real) {
        return new Message.Heartbeat(real.to(), real.from(), real.term(), 1_000, real.context());
    }

    @ParameterizedTest
    @EnumSource
    void aMemberAtAnotherPeerUrlWarns(Clustering.Restart restart) throws Exception {
        try (var cluster = InMemoryCluster.started("a");
                var log = new LogLines("etcdserver")) {
            var member = cluster.one("a");
            var id = MemberId.text(member.id());
            for (var url : List.of("http://a:2380", "http://moved:2380")) {
                assertThat(log.lines).noneMatch(line -> line.contains("member update"));
                member.stop();
                member.config = SteppedEngine.Settings.DEFAULTS
                        .config("a", url)
                        .withClustering(Clustering.DEFAULTS.withRestart(restart));
                member.start();
                cluster.untilLed();
            }
            assertThat(log.lines)
                    .filteredOn(line -> line.contains("member update " + id + " --peer-urls=http://moved:2380"))
                    .singleElement()
                    .asString()
                    .contains("http://a:2380");
        }
    }
}
