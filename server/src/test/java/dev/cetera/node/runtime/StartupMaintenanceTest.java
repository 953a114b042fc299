package dev.cetera.node.runtime;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.apply.StateMachine;
import dev.cetera.config.Settings;
import dev.cetera.disk.FakeDisk;
import dev.cetera.node.engine.SteppedEngine;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.v2.V2Store;
import java.io.IOException;
import org.junit.jupiter.api.Test;

final class StartupMaintenanceTest {
    private static void run(StateMachine machine, String stage) throws IOException {
        StartupMaintenance.run(machine, Settings.DEFAULTS.with("v2-deprecation", stage));
    }

    @Test
    void v2KeysPreventTheStartAtTheStagesThatForbidThem() throws Exception {
        try (var member = new SteppedEngine(new FakeDisk(1), SteppedEngine.Settings.DEFAULTS)) {
            var machine = member.engine.machine();
            run(machine, "write-only");
            var put = V2Store.request(7, "PUT").setPath(V2Store.KEYS + "/a").build();
            var _ = machine.apply(
                    new Entry(2, machine.backend().consistentIndex() + 1, EntryType.NORMAL, put.toByteArray()), 0, 0);
            run(machine, "not-yet");
            run(machine, "write-only-skip-check");
            assertThatThrownBy(() -> run(machine, "write-only"))
                    .hasMessage("detected disallowed custom content in v2store for stage --v2-deprecation=write-only");
        }
    }
}
