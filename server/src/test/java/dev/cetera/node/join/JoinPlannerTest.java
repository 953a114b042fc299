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
    private static final String INITIAL_CLUSTER = "a=http://a:1,b=http://b:1,c=http://c:1";

    private static String url(String name) {
        return "http://" + name + ":1";
    }

    private static MemberReport.Builder emptyReport(String name) {
        return MemberReport.newBuilder()
                .setState(MemberReport.State.EMPTY)
                .setID(name.charAt(0))
                .setName(name)
                .setAutopilot(true)
                .setInitialCluster(INITIAL_CLUSTER);
    }

    private static Contact waitingContact(MemberReport.Builder report) {
        return new Contact(url(report.getName()), report.build(), null, "");
    }

    private static Contact unreachableContact(String name) {
        return new Contact(url(name), null, null, "connection refused");
    }

    private static Contact runningContact(String name, boolean autopilot, Member... members) {
        var report =
                MemberReport.newBuilder().setState(MemberReport.State.RUNNING).setAutopilot(autopilot);
        var cluster = new Contact.Cluster(
                new PeerClient.ClusterView(7, List.of(members)), new PeerClient.Versions("3.7.5", "3.6.0"));
        return new Contact(url(name), report.build(), cluster, "");
    }

    private static Member member(long id, String name, boolean published) {
        return new Member(id, List.of(url(name)), name, published ? List.of("http://client") : List.of(), false);
    }

    private BootstrapPermission bootstrapPermission = new BootstrapPermission.Allowed();

    private JoinPlanner.Decision decide(MemberReport.Builder self, Contact... contacts) throws BadClusterException {
        return decide(self, true, contacts);
    }

    private JoinPlanner.Decision decide(MemberReport.Builder self, boolean mayBootstrap, Contact... contacts)
            throws BadClusterException {
        var identity = new ClusterIdentity(
                self.getID(),
                0,
                self.getName(),
                List.of(url(self.getName())),
                InitialCluster.parse(INITIAL_CLUSTER),
                mayBootstrap,
                List.of(),
                List.of());
        return new JoinPlanner(self.build(), identity, List.of(contacts), Set.of(), true, false, bootstrapPermission)
                .decide();
    }

    @Test
    void theFirstInitialMemberBootstrapsWithTheReportedIds() throws Exception {
        assertThat(decide(emptyReport("a"), waitingContact(emptyReport("b")), waitingContact(emptyReport("c"))))
                .isInstanceOfSatisfying(
                        JoinPlanner.Bootstrap.class,
                        plan -> assertThat(plan.cluster().members())
                                .extracting(Member::id)
                                .containsExactly(97L, 98L, 99L));
        assertThat(decide(emptyReport("b"), waitingContact(emptyReport("a")), waitingContact(emptyReport("c"))))
                .isInstanceOf(JoinPlanner.Wait.class);
    }

    @Test
    void bootstrapWaitsUnlessAllInitialMembersAreVerifiablyEmpty() throws Exception {
        for (var third : List.of(
                unreachableContact("c"),
                waitingContact(emptyReport("c").setState(MemberReport.State.DAMAGED)),
                waitingContact(emptyReport("c").setInitialCluster("")),
                waitingContact(emptyReport("c").addKnownPeerURLs(url("d"))))) {
            assertThat(decide(emptyReport("a"), waitingContact(emptyReport("b")), third))
                    .isInstanceOf(JoinPlanner.Wait.class);
        }
    }

    @Test
    void aBootstrapIsRefusedOnlyOnceNoClusterCanExist() throws Exception {
        bootstrapPermission = new BootstrapPermission.Refused("its data is elsewhere");
        assertThat(decide(emptyReport("b"), waitingContact(emptyReport("a")), waitingContact(emptyReport("c"))))
                .isInstanceOf(JoinPlanner.RefuseBootstrap.class);
        assertThat(decide(emptyReport("a"), waitingContact(emptyReport("b")), unreachableContact("c")))
                .isInstanceOfSatisfying(
                        JoinPlanner.Wait.class,
                        wait -> assertThat(wait.reason()).contains("its data is elsewhere"));
    }

    @Test
    void autopilotJoinerStartsOnlyOnceItsOwnIdIsAdded() throws Exception {
        var memberB = member(2, "b", true);
        assertThat(decide(emptyReport("a"), runningContact("b", true, member(1, "a", false), memberB)))
                .isInstanceOf(JoinPlanner.SendJoinRequest.class);
        assertThat(decide(emptyReport("a"), runningContact("b", true, member('a', "a", false), memberB)))
                .isInstanceOfSatisfying(JoinPlanner.Start.class, plan -> {
                    assertThat(plan.id()).isEqualTo(97);
                    assertThat(plan.release().shortText()).isEqualTo("3.6");
                });
    }

    private static Contact withReport(Contact contact, UnaryOperator<MemberReport.Builder> change) {
        var report = change.apply(Objects.requireNonNull(contact.report()).toBuilder());
        return new Contact(contact.url(), report.build(), contact.cluster(), "");
    }

    @Test
    void anIdFromMemberAddIsTakenUnlessItMayHaveRun() throws Exception {
        var added = Member.of(1, List.of(url("a")), "");
        var soleMember = runningContact("b", true, added, member(2, "b", true));
        var claim = KnownMember.newBuilder().setID(1).setClaimant('a');
        assertThat(decide(emptyReport("a"), false, soleMember)).isInstanceOf(JoinPlanner.Wait.class);
        assertThat(decide(emptyReport("a"), false, withReport(soleMember, report -> report.addHistory(claim))))
                .isInstanceOfSatisfying(
                        JoinPlanner.Start.class, plan -> assertThat(plan.id()).isEqualTo(1));

        var sawIdConnect = withReport(
                soleMember, report -> report.addHistory(KnownMember.newBuilder().setID(1)));
        assertThat(decide(emptyReport("a"), false, sawIdConnect)).isInstanceOf(JoinPlanner.Wait.class);
        assertThat(decide(emptyReport("a"), false, withReport(sawIdConnect, report -> report.setLeader(2))))
                .isInstanceOf(JoinPlanner.SendJoinRequest.class);

        var threeMemberCluster = withReport(
                runningContact("b", true, added, member(2, "b", true), member(3, "c", true)),
                report -> report.addHistory(claim));
        assertThat(decide(emptyReport("a"), false, threeMemberCluster, waitingContact(emptyReport("c"))))
                .isInstanceOf(JoinPlanner.Wait.class);
    }

    @Test
    void anIdFromMemberAddIsTakenOnlyAfterAllMembersHaveStoredTheClaim() throws Exception {
        var withoutClaim = withReport(
                runningContact("b", true, Member.of(1, List.of(url("a")), ""), member(2, "b", true)),
                report -> report.addHistory(KnownMember.newBuilder().setID(2).setName("b")));
        assertThat(decide(emptyReport("a"), false, withoutClaim)).isInstanceOf(JoinPlanner.Wait.class);

        var reserved = withReport(
                withoutClaim,
                report -> report.addHistory(KnownMember.newBuilder().setID(1).setClaimant('a')));
        assertThat(decide(emptyReport("a"), false, reserved)).isInstanceOf(JoinPlanner.Start.class);
        assertThat(decide(emptyReport("a").setID(99), false, reserved)).isInstanceOf(JoinPlanner.Wait.class);
    }

    @Test
    void learnerAddedAtAnotherUrlGeneratesNewId() throws Exception {
        var moved = new Member('a', List.of(url("x")), "a", List.of(), true);
        assertThat(decide(emptyReport("a"), runningContact("b", true, moved, member(2, "b", true))))
                .isInstanceOf(JoinPlanner.NewId.class);
    }

    @Test
    void joinerAmongEtcdMembersStartsOnlyUnderUnusedId() throws Exception {
        var memberB = member(2, "b", true);
        var added = member(1, "a", false);
        assertThat(decide(emptyReport("a"), runningContact("b", false, added, memberB)))
                .isInstanceOfSatisfying(
                        JoinPlanner.Start.class, plan -> assertThat(plan.id()).isEqualTo(1));
        assertThat(decide(emptyReport("a"), runningContact("b", false, member(1, "a", true), memberB)))
                .isInstanceOf(JoinPlanner.Wait.class);
        assertThat(decide(
                        emptyReport("a"),
                        runningContact("b", false, added, memberB, member(3, "c", true)),
                        unreachableContact("c")))
                .isInstanceOf(JoinPlanner.Wait.class);
    }
}
