package dev.cetera.node.join;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.ceterapb.KnownMember;
import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.cluster.BadClusterException;
import dev.cetera.cluster.InitialCluster;
import dev.cetera.cluster.Member;
import dev.cetera.node.spi.PeerClient;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

class JoinPlannerTest {
    private static final String INITIAL = "a=http://a:1,b=http://b:1,c=http://c:1";

    private static String url(String name) {
        return "http://" + name + ":1";
    }

    private static MemberReport.Builder empty(String name) {
        return MemberReport.newBuilder()
                .setState(MemberReport.State.EMPTY)
                .setID(name.charAt(0))
                .setName(name)
                .setAutopilot(true)
                .setInitialCluster(INITIAL);
    }

    private static Contact waiting(MemberReport.Builder report) {
        return new Contact(url(report.getName()), report.build(), null, "");
    }

    private static Contact down(String name) {
        return new Contact(url(name), null, null, "connection refused");
    }

    private static Contact running(String name, boolean autopilot, Member... members) {
        var report =
                MemberReport.newBuilder().setState(MemberReport.State.RUNNING).setAutopilot(autopilot);
        var cluster = new Contact.Cluster(
                new PeerClient.ClusterView(7, List.of(members)), new PeerClient.Versions("3.7.5", "3.6.0"));
        return new Contact(url(name), report.build(), cluster, "");
    }

    private static Member member(long id, String name, boolean published) {
        return new Member(id, List.of(url(name)), name, published ? List.of("http://client") : List.of(), false);
    }

    private static JoinPlanner.Decision decide(MemberReport.Builder self, Contact... contacts)
            throws BadClusterException {
        return decide(self, true, contacts);
    }

    private static JoinPlanner.Decision decide(MemberReport.Builder self, boolean mayBootstrap, Contact... contacts)
            throws BadClusterException {
        var identity = new ClusterIdentity(
                self.getID(),
                0,
                self.getName(),
                List.of(url(self.getName())),
                InitialCluster.parse(INITIAL),
                mayBootstrap,
                List.of(),
                List.of());
        return new JoinPlanner(self.build(), identity, List.of(contacts), Set.of(), true, false).decide();
    }

    @Test
    void theFirstInitialMemberBootstrapsWithTheReportedIds() throws Exception {
        assertThat(decide(empty("a"), waiting(empty("b")), waiting(empty("c"))))
                .isInstanceOfSatisfying(
                        JoinPlanner.Bootstrap.class,
                        plan -> assertThat(plan.cluster().members())
                                .extracting(Member::id)
                                .containsExactly(97L, 98L, 99L));
        assertThat(decide(empty("b"), waiting(empty("a")), waiting(empty("c")))).isInstanceOf(JoinPlanner.Wait.class);
    }

    @Test
    void anyDoubtPreventsABootstrap() throws Exception {
        for (var third : List.of(
                down("c"),
                waiting(empty("c").setState(MemberReport.State.DAMAGED)),
                waiting(empty("c").setInitialCluster("")),
                waiting(empty("c").addKnownPeerURLs(url("d"))))) {
            assertThat(decide(empty("a"), waiting(empty("b")), third)).isInstanceOf(JoinPlanner.Wait.class);
        }
    }

    @Test
    void aMemberStartsOnlyUnderItsOwnIdIfAutopilotRuns() throws Exception {
        var b = member(2, "b", true);
        assertThat(decide(empty("a"), running("b", true, member(1, "a", false), b)))
                .isInstanceOf(JoinPlanner.Request.class);
        assertThat(decide(empty("a"), running("b", true, member('a', "a", false), b)))
                .isInstanceOfSatisfying(JoinPlanner.Start.class, plan -> {
                    assertThat(plan.id()).isEqualTo(97);
                    assertThat(plan.release().shortText()).isEqualTo("3.6");
                });
    }

    private static Contact with(Contact contact, UnaryOperator<MemberReport.Builder> change) {
        var report = change.apply(Objects.requireNonNull(contact.report()).toBuilder());
        return new Contact(contact.url(), report.build(), contact.cluster(), "");
    }

    @Test
    void anIdFromMemberAddIsTakenUnlessItMayHaveRun() throws Exception {
        var added = Member.of(1, List.of(url("a")), "");
        var alone = running("b", true, added, member(2, "b", true));
        assertThat(decide(empty("a"), false, alone))
                .isInstanceOfSatisfying(
                        JoinPlanner.Start.class, plan -> assertThat(plan.id()).isEqualTo(1));

        var witness =
                with(alone, report -> report.addHistory(KnownMember.newBuilder().setID(1)));
        assertThat(decide(empty("a"), false, witness)).isInstanceOf(JoinPlanner.Wait.class);
        assertThat(decide(empty("a"), false, with(witness, report -> report.setLeader(2))))
                .isInstanceOf(JoinPlanner.Request.class);

        var ofThree = running("b", true, added, member(2, "b", true), member(3, "c", true));
        assertThat(decide(empty("a"), false, ofThree, waiting(empty("c")))).isInstanceOf(JoinPlanner.Wait.class);
    }

    @Test
    void anIdFromMemberAddIsTakenOnlyAfterAllMembersHaveStoredTheClaim() throws Exception {
        var unaware = with(
                running("b", true, Member.of(1, List.of(url("a")), ""), member(2, "b", true)),
                report -> report.addHistory(KnownMember.newBuilder().setID(2).setName("b")));
        assertThat(decide(empty("a"), false, unaware)).isInstanceOf(JoinPlanner.Wait.class);

        var reserved = with(
                unaware,
                report -> report.addHistory(KnownMember.newBuilder().setID(1).setClaimant('a')));
        assertThat(decide(empty("a"), false, reserved)).isInstanceOf(JoinPlanner.Start.class);
        assertThat(decide(empty("a").setID(99), false, reserved)).isInstanceOf(JoinPlanner.Wait.class);
    }

    @Test
    void aLearnerThatWasAddedAtAnotherUrlDrawsANewId() throws Exception {
        var moved = new Member('a', List.of(url("x")), "a", List.of(), true);
        assertThat(decide(empty("a"), running("b", true, moved, member(2, "b", true))))
                .isInstanceOf(JoinPlanner.NewId.class);
    }

    @Test
    void amongEtcdMembersItStartsOnlyUnderAnIdThatHasNeverRun() throws Exception {
        var b = member(2, "b", true);
        var added = member(1, "a", false);
        assertThat(decide(empty("a"), running("b", false, added, b)))
                .isInstanceOfSatisfying(
                        JoinPlanner.Start.class, plan -> assertThat(plan.id()).isEqualTo(1));
        assertThat(decide(empty("a"), running("b", false, member(1, "a", true), b)))
                .isInstanceOf(JoinPlanner.Wait.class);
        assertThat(decide(empty("a"), running("b", false, added, b, member(3, "c", true)), down("c")))
                .isInstanceOf(JoinPlanner.Wait.class);
    }
}
