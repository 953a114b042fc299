package dev.cetera.ctl.command.service;

import static dev.cetera.ctl.health.Endpoint.State.DENIED;
import static dev.cetera.ctl.health.Endpoint.State.DIVERGED;
import static dev.cetera.ctl.health.Endpoint.State.NO_LEADER;
import static dev.cetera.ctl.health.Endpoint.State.REJECTED;
import static dev.cetera.ctl.health.Endpoint.State.SERVING;
import static dev.cetera.ctl.health.Endpoint.State.SILENT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.ctl.command.service.StopPlanner.Observation;
import dev.cetera.ctl.command.service.StopPlanner.Reply;
import dev.cetera.ctl.command.service.StopPlanner.Requests;
import dev.cetera.ctl.command.service.StopPlanner.Step;
import dev.cetera.ctl.health.Endpoint.State;
import dev.cetera.testkit.Seeds;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class StopPlannerTest {
    private static final Duration ELECTION = Duration.ofSeconds(14);
    private static final Duration LATER = ELECTION.plusSeconds(1);
    private static final StopPlanner PLANNER = new StopPlanner(1, false, false, ELECTION);

    private static Step next(Requests requests, Duration waited, State... voters) {
        return PLANNER.next(new Observation(true, Clusters.url(1), Clusters.health(List.of(voters)), requests, waited));
    }

    private static String refusal(Step step) {
        assertThat(step).isInstanceOf(Step.Refuse.class);
        return ((Step.Refuse) step).reason();
    }

    private static Requests after(Reply reply) {
        return Requests.NONE.then(reply, "the error");
    }

    private static <T> T anyOf(T[] values, Random random) {
        return values[random.nextInt(values.length)];
    }

    @Test
    void aRunningMemberStopsExactlyOnRequestOrWithTheLeaseAndEnoughOthers() {
        Seeds.forEach(3000, seed -> {
            var random = new Random(seed * 7919);
            var voters = Stream.generate(() -> random.nextInt(3) > 0 ? SERVING : anyOf(State.values(), random))
                    .limit(1 + random.nextInt(5))
                    .toList();
            var planner = new StopPlanner(1, random.nextBoolean(), random.nextInt(5) == 0, ELECTION);
            var reply = random.nextBoolean() ? Reply.GRANTED : anyOf(Reply.values(), random);
            boolean runs = random.nextInt(8) > 0;

            var step = planner.next(new Observation(
                    runs,
                    Clusters.url(1),
                    Clusters.health(voters),
                    new Requests(reply, "", random.nextInt(8)),
                    Duration.ofSeconds(random.nextInt(30))));

            int serving = Collections.frequency(voters, SERVING);
            int others = Collections.frequency(voters.subList(1, voters.size()), SERVING);
            boolean isEnough = planner.needsAllVoters()
                    ? serving == voters.size()
                    : serving > 0 && (voters.size() <= 2 || others > voters.size() / 2);
            boolean lacksAccess = reply == Reply.DENIED
                    || voters.getFirst() == REJECTED
                    || (serving == 0 && voters.contains(State.DENIED));
            boolean mayStop = runs && voters.getFirst() != DIVERGED;
            assertThat(step instanceof Step.GoOn).isEqualTo(!runs);
            assertThat(step instanceof Step.StopOnRequest)
                    .isEqualTo(mayStop && planner.withoutCheck() && !(planner.needsAllVoters() && lacksAccess));
            assertThat(step instanceof Step.StopWithLease)
                    .isEqualTo(mayStop
                            && !planner.withoutCheck()
                            && voters.getFirst() != REJECTED
                            && reply == Reply.GRANTED
                            && isEnough);
        });
    }

    @Test
    void anElectionIsAwaitedAndThenTheRefusalSaysWhatWasSeen() {
        assertThat(next(Requests.NONE, ELECTION, NO_LEADER, NO_LEADER, SILENT)).isInstanceOf(Step.Wait.class);
        assertThat(refusal(next(Requests.NONE, LATER, NO_LEADER, NO_LEADER, SILENT)))
                .contains("url2: NO_LEADER", "url3: SILENT", "--without-check");
        assertThat(refusal(next(Requests.NONE, LATER, SILENT)))
                .contains("url1: SILENT", "--endpoints", "--cert", "--without-check");
    }

    @Test
    void eachVoterIsAskedBeforeTheRefusal() {
        var requests = after(Reply.HELD);
        for (int id = 1; id <= 3; id++) {
            assertThat(next(requests, LATER, SERVING, SERVING, SERVING))
                    .isEqualTo(new Step.RequestLease(Clusters.url(id)));
            requests = requests.then(Reply.FAILED, "timed out");
        }
        assertThat(refusal(next(requests, LATER, SERVING, SERVING, SERVING))).contains("timed out", "--without-check");
        assertThat(next(after(Reply.HELD), Duration.ZERO, SERVING, SILENT, SERVING))
                .isInstanceOf(Step.RequestLease.class);
    }

    @Test
    void aFailureOfTlsOrOfTheLoginAndAnAlarmAreRefusedAtOnceWithTheirFlags() {
        assertThat(refusal(next(Requests.NONE, Duration.ZERO, REJECTED, SERVING, SERVING)))
                .contains("--cacert", "--cert", "--key");
        assertThat(refusal(next(Requests.NONE, Duration.ZERO, DENIED))).contains("--user");
        assertThat(refusal(next(after(Reply.DENIED), Duration.ZERO, SERVING))).contains("--user");
        assertThat(refusal(next(after(Reply.ALARM), Duration.ZERO, SERVING))).contains("the error", "--without-check");
    }

    @Test
    void theTimeOfAnElectionFollowsTheMembersTimeout() throws Exception {
        var variables = Map.of("ETCD_ELECTION_TIMEOUT", "5000");

        assertThat(ElectionTime.of(new MemberSettings(List.of(), Map.of(), path -> path)))
                .hasSeconds(14);
        assertThat(ElectionTime.of(new MemberSettings(List.of(), variables, path -> path)))
                .hasSeconds(30);
        assertThat(ElectionTime.of(new MemberSettings(List.of("-election-timeout", "10000"), variables, path -> path)))
                .hasSeconds(50);
    }
}
