package dev.cetera.ctl.command.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.api.ceterapb.MemberStatus;
import org.junit.jupiter.api.Test;

final class LeaveCommandTest {
    @Test
    void aMemberThatNeverStartedIsFoundByItsHost() {
        var status = ClusterStatusResponse.newBuilder()
                .addMembers(MemberStatus.newBuilder().setID(1).setName("a").addPeerURLs("http://db-0.peers:2380"))
                .addMembers(MemberStatus.newBuilder().setID(2).addPeerURLs("http://db-10.peers:2380"))
                .build();

        assertThat(LeaveCommand.findUnstartedByHost(status, "db-10")).isEqualTo(2);
        assertThat(LeaveCommand.findUnstartedByHost(status, "db-1")).isNull();
        assertThat(LeaveCommand.findUnstartedByHost(status, "db-0")).isNull();
    }
}
