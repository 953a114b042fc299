package dev.cetera.node.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.disk.FakeDisk;
import dev.cetera.logs.LogLines;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.engine.SteppedEngine;
import dev.cetera.node.raft.Proposer;
import dev.cetera.node.raft.RequestIdGenerator;
import dev.cetera.version.Releases;
import org.junit.jupiter.api.Test;

class LeaseExpiryTest {
    /// A member that is behind refuses all of them at once, and tries again at each check.
    @Test
    void failedRevocationsAreLoggedOncePerSecond() throws Exception {
        try (var member = SteppedEngine.started(new FakeDisk(1));
                var log = new LogLines("etcdserver")) {
            for (int lease = 1; lease <= 500; lease++) {
                member.propose(SteppedEngine.grant(lease, 5));
            }
            member.runUntilIdle();
            member.advanceTime(6_000);
            var time = member.time();
            var machine = member.engine.machine();
            var config = SteppedEngine.Settings.DEFAULTS.config();
            var rejectingProposer = new Proposer(
                    config,
                    1,
                    time,
                    new RequestIdGenerator(1, 0),
                    machine,
                    _ -> {},
                    () -> true,
                    () -> false,
                    () -> Releases.OLDEST);
            var expiry = new LeaseExpiry(
                    machine.lessor(), machine.alarms(), rejectingProposer, time, new Metrics(Metrics.Detail.BASIC));
            expiry.onPromoted(1);
            for (int second = 1; second <= 2; second++) {
                expiry.revokeExpired(time.nanos());
                member.advanceTime(500);
                expiry.revokeExpired(time.nanos());
                member.advanceTime(500);
                assertThat(log.lines)
                        .filteredOn(line -> line.startsWith("failed to revoke"))
                        .hasSize(second);
            }
        }
    }
}
