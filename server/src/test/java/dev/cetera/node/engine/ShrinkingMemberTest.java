package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.bolt.ShrinkPolicy;
import dev.cetera.disk.FakeDisk;
import dev.cetera.node.engine.SteppedEngine.Settings;
import org.junit.jupiter.api.Test;

class ShrinkingMemberTest {
    private static final ShrinkPolicy SHRINK_POLICY = new ShrinkPolicy(16 << 10, 0.3, 32 << 10, 256 << 10);

    @Test
    void idleMemberShrinksBackendAfterCompaction() throws Exception {
        var disk = new FakeDisk(1);
        try (var member = SteppedEngine.started(disk, Settings.DEFAULTS.withShrinkPolicy(SHRINK_POLICY))) {
            var backend = member.engine.machine().backend();
            for (int i = 0; i < 600; i++) {
                var _ = member.put("key" + i % 100, "v".repeat(1_000));
                member.runUntilIdle();
            }
            advanceAndCommit(member);
            long sizeBefore = backend.size();
            var _ = member.compact(member.engine.machine().store().view().revision());
            member.runUntilIdle();
            for (int i = 0; i < 300; i++) {
                advanceAndCommit(member);
            }
            assertThat(sizeBefore).isGreaterThan(600_000);
            assertThat(backend.size()).isLessThan(250_000);
            assertThat(disk.size(SteppedEngine.DB_FILE)).isLessThan(sizeBefore / 2);
            assertThat(member.get("key7")).isEqualTo("v".repeat(1_000));
            long idleOperations = disk.operations();
            advanceAndCommit(member);
            assertThat(disk.operations()).isEqualTo(idleOperations);
            assertThat(member.fatalErrors).isEmpty();
        }
    }

    private static void advanceAndCommit(SteppedEngine member) throws Exception {
        member.advanceTime(100);
        member.engine.timers().commit();
        member.runUntilIdle();
    }
}
