package dev.cetera.node.join;

import static dev.cetera.node.join.ClusterIdentity.Kind.FOREIGN;
import static dev.cetera.node.join.ClusterIdentity.Kind.OWN;
import static dev.cetera.node.join.ClusterIdentity.Kind.UNCERTAIN;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.cluster.BadClusterException;
import dev.cetera.cluster.InitialCluster;
import dev.cetera.cluster.Member;
import dev.cetera.node.bootstrap.ClusterHistory;
import dev.cetera.node.spi.PeerClient;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Member `a` of cluster 7 responds to a member that waits at the URL of `c`. In the tests, `a=A` stands for the name
/// `a` at `http://A:1`.
class ClusterIdentityTest {
    private final List<Member> members = new ArrayList<>(List.of(member("a", "A"), member("b", "B"), member("c", "C")));
    private String formerMembers = "";
    private boolean reportsHistory = true;
    private List<Long> clusterToken = List.of();
    private List<Long> token = List.of();
    private List<String> joinUrls = List.of();
    private boolean mayBootstrap = true;
    private long directoryClusterId;

    private static String url(String host) {
        return "http://" + host + ":1";
    }

    private static String expand(String pairs) {
        return pairs.replaceAll("=(\\w+)", "=http://$1:1");
    }

    private static Member member(String name, String host) {
        return Member.of(host.charAt(0), List.of(url(host)), name);
    }

    private static List<Long> tokenHashes(String text) {
        return List.of(ClusterHistory.tokenHash(text));
    }

    private ClusterIdentity.Kind match(String name, String initialCluster) throws BadClusterException {
        var report = MemberReport.newBuilder()
                .setState(MemberReport.State.RUNNING)
                .setName("a")
                .addAllTokenHashes(clusterToken);
        if (reportsHistory) {
            report.addAllHistory(ClusterHistory.ofInitialCluster(expand(formerMembers))
                    .withMembers(members)
                    .members());
        }
        var cluster =
                new Contact.Cluster(new PeerClient.ClusterView(7, members), new PeerClient.Versions("3.7.5", "3.7.0"));
        var contact = new Contact(url("A"), report.build(), cluster, "");
        var initial = InitialCluster.parse(expand(initialCluster));
        return new ClusterIdentity(
                        1, directoryClusterId, name, List.of(url("C")), initial, mayBootstrap, joinUrls, token)
                .match(contact, List.of(contact))
                .kind();
    }

    @Test
    void clusterThatNeverHadAnInitialMemberIsForeign() throws Exception {
        assertThat(match("test", "test=C")).isEqualTo(FOREIGN);
        reportsHistory = false;
        assertThat(match("test", "test=C")).isEqualTo(FOREIGN);
        assertThat(match("c", "c=C")).isEqualTo(OWN);
    }

    @Test
    void aStaleUrlOfAnInitialMemberLeadsToNoJoin() throws Exception {
        assertThat(match("z", "x=A,y=Y,z=C")).isEqualTo(FOREIGN);
        members.set(2, member("c", "D"));
        assertThat(match("c", "a=A,b=Y,c=C")).isEqualTo(UNCERTAIN);
        assertThat(match("c", "a=A,b=B,c=C")).isEqualTo(OWN);
    }

    @Test
    void clusterIsOwnOnlyIfItsHistoryHasAllInitialMembers() throws Exception {
        assertThat(match("c", "c=C,x=X,y=Y")).isEqualTo(UNCERTAIN);
        formerMembers = "x=X,y=Y";
        assertThat(match("c", "c=C,x=X,y=Y")).isEqualTo(OWN);
    }

    @Test
    void clusterThatKnowsUrlOnlyFromJoinFlagPreventsBootstrap() throws Exception {
        members.removeLast();
        formerMembers = "=C";
        assertThat(match("test", "test=C")).isEqualTo(UNCERTAIN);
        formerMembers = "=C,c=C";
        assertThat(match("test", "test=C")).isEqualTo(FOREIGN);
    }

    @Test
    void differentTokensMeanDifferentClusters() throws Exception {
        token = tokenHashes("test");
        assertThat(match("c", "a=A,b=B,c=C"))
                .as("the cluster's token is unknown")
                .isEqualTo(OWN);
        clusterToken = tokenHashes("production");
        assertThat(match("c", "a=A,b=B,c=C")).isEqualTo(FOREIGN);
        joinUrls = List.of(url("A"));
        assertThat(match("d", "d=C")).isEqualTo(FOREIGN);
    }

    @Test
    void aMemberWithoutATokenJoinsOnlyAtAUrlOfItsFlags() throws Exception {
        clusterToken = tokenHashes("production");
        assertThat(match("c", "c=C")).isEqualTo(UNCERTAIN);
        assertThat(match("c", "a=A,c=C")).isEqualTo(OWN);
        joinUrls = List.of(url("A"));
        assertThat(match("d", "d=C")).isEqualTo(OWN);
    }

    @Test
    void clusterIsOwnOnlyIfItsHistoryHasTheUnreachableJoinUrl() throws Exception {
        mayBootstrap = false;
        joinUrls = List.of(url("X"));
        assertThat(match("c", "c=C")).isEqualTo(UNCERTAIN);
        formerMembers = "x=X";
        assertThat(match("c", "c=C")).isEqualTo(OWN);
        assertThat(match("d", "d=C")).isEqualTo(FOREIGN);
    }

    @Test
    void addedMemberMatchesClusterDespiteOtherTokenAndNames() throws Exception {
        mayBootstrap = false;
        token = tokenHashes("test");
        clusterToken = tokenHashes("production");
        members.set(2, member("", "C"));
        assertThat(match("c", "x=A,y=B,c=C")).isEqualTo(OWN);
    }

    @Test
    void damagedDirectoryMatchesOnlyItsClusterId() throws Exception {
        directoryClusterId = 8;
        assertThat(match("c", "a=A,b=B,c=C")).isEqualTo(FOREIGN);
        directoryClusterId = 7;
        assertThat(match("test", "test=C")).isEqualTo(OWN);
    }
}
