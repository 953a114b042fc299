package dev.cetera.node.failover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.node.Assessment.Probes;
import dev.cetera.node.Assessment.Verdict;
import dev.cetera.node.failover.HealthRules.Cluster;
import dev.cetera.node.failover.HealthRules.Disks;
import dev.cetera.node.failover.HealthRules.Reliability;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Member 1 leads, and 6 is a learner if a link names it. A set of members is written as their digits, and a link as
/// those of its ends.
class HealthRulesTest {
    private static final Thresholds DEFAULTS = new Thresholds(100, 2, 6, 4, 8, 10, 50, 100, 70, 280);

    @ParameterizedTest
    @CsvSource(textBlock = """
            # commits, waits of commit, backend and entries, liveness, service, durability
            true,    9,   9,  9, PASS,    PASS,    PASS
            false,   0,   0,  0, PASS,    FAIL,    PASS
            true,    0,   0, 10, PASS,    PASS,    PENDING
            true,    0,   0, 70, PASS,    PASS,    FAIL
            true,    0,  69,  0, PASS,    PENDING, PASS
            true,   70,  70,  0, PENDING, FAIL,    PASS
            true,  280, 280,  0, FAIL,    FAIL,    PASS
            """)
    void probesWaitForAnOverdueDiskAndFailAtAHungOne(
            boolean commits,
            long commit,
            long backend,
            long entries,
            Verdict liveness,
            Verdict service,
            Verdict durability) {
        var cluster = new Cluster(2, 1, commits, List.of(2L, 3L), Map.of(), List.of(), false, List.of());
        assertThat(HealthRules.judge(new Disks(commit, backend, entries, Reliability.RELIABLE), cluster, DEFAULTS))
                .isEqualTo(new Probes(liveness, service, durability, false, false));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # voters, unreliable, overloaded, cut links, before a handover, fail /readyz, fail /health
            3, '',  '',  '',    false, '', ''
            1, '',  1,   '',    false, '', ''
            3, 1,   '',  '',    false, 1,  ''
            3, 2,   '',  '',    false, 2,  ''
            3, 23,  '',  '',    false, 23, ''
            3, 12,  '',  '',    false, 2,  ''
            3, 123, '',  '',    false, 3,  ''
            3, '',  2,   '',    false, 2,  2
            3, 3,   2,   '',    false, 23, 2
            3, '',  123, '',    false, 3,  3
            3, '',  '',  23,    false, 3,  ''
            3, '',  '',  23,    true,  3,  3
            3, '',  2,   23,    true,  23, 2
            5, '',  '',  23,    true,  '', ''
            5, '',  '',  23 45, false, 5,  ''
            5, '',  '',  25 35, false, 5,  ''
            5, '',  '',  23 46, false, '', ''
            5, 5,   '',  23 46, false, 35, ''
            5, '',  '',  23 16 46 56, false, 3,  ''
            """)
    void aWithdrawnMemberFailsHealthOnlyWhereEtcdWould(
            int voters,
            String unreliable,
            String overloaded,
            String cuts,
            boolean wasLeaderCut,
            String unready,
            String unhealthy) {
        var members =
                LongStream.rangeClosed(1, has(cuts, 6) ? 6 : voters).boxed().toList();
        var followers = members.subList(1, voters);
        var cutLearners = members.subList(voters, members.size());
        for (long self : members) {
            var reports = new HashMap<Long, HealthReport>();
            for (long peer : reached(self, members, cuts)) {
                boolean isUnreliable = has(unreliable + overloaded, peer);
                var reached = reached(peer, members, cuts);
                reports.put(
                        peer,
                        new HealthReport(
                                true,
                                !isUnreliable,
                                false,
                                !has(unready, peer),
                                isUnreliable,
                                unready.length() <= 1,
                                reached,
                                reached,
                                List.of(),
                                600,
                                new HealthReport.Candidacy(0, false, false, List.of())));
            }
            var cutLinks = members.stream()
                    .filter(id -> id != self && !reports.containsKey(id))
                    .toList();
            var reliability = has(unreliable, self) ? Reliability.UNRELIABLE : Reliability.RELIABLE;
            var probes = HealthRules.judge(
                    new Disks(0, 0, 0, has(overloaded, self) ? Reliability.OVERLOADED : reliability),
                    new Cluster(self, 1, true, followers, reports, cutLinks, wasLeaderCut, cutLearners),
                    DEFAULTS);
            assertThat(probes.isReady()).as("/readyz of %d", self).isEqualTo(!has(unready, self));
            assertThat(probes.isHealthy()).as("/health of %d", self).isEqualTo(!has(unhealthy, self));
        }
    }

    private static boolean has(String members, long id) {
        return members.contains(Long.toString(id));
    }

    private static List<Long> reached(long from, List<Long> members, String cuts) {
        return members.stream()
                .filter(to -> to != from && !cuts.contains(Math.min(from, to) + "" + Math.max(from, to)))
                .toList();
    }
}
