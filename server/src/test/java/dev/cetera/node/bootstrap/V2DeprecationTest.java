package dev.cetera.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.config.Settings;
import dev.cetera.node.StartException;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.raft.RecoveredState;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.v2.V2Store;
import dev.cetera.version.Version;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class V2DeprecationTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            3.3.27 | not-yet               | /1/a       | PUT /1/b    | starts
            3.5.33 | not-yet               | /1/a       | PUT /1/b    | starts
            3.5.33 | write-only            | /1/a       | QGET /1/a   | custom content in v2store for stage --v2-deprecation=write-only
            3.5.33 | gone                  | /2/users/u | QGET /1/a   | custom content in v2store for stage --v2-deprecation=gone
            3.5.33 | write-only            | /2/enabled | PUT /1/b    | starts
            3.5.33 | write-only            | /1/a       | DELETE /1/a | starts
            3.5.33 | write-only-skip-check | /1/a       | QGET /1/a   | starts
            3.6.14 | not-yet               | /1/_a      | QGET /1/a   | custom content in v2store for stage --v2-deprecation=write-only
            3.6.14 | not-yet               | /0/other | PUT /1/b    | v2 WAL for stage --v2-deprecation=write-only
            3.6.14 | not-yet               | /0/other | QGET /1/a   | starts
            3.6.14 | not-yet               | /1/a       | DELETE /1/a | starts
            3.6.14 | write-only-skip-check | /1/a       | PUT /1/b    | starts
            3.7.1  | not-yet               | /1/a       | QGET /1/a   | starts
            """)
    void contentIsRefusedByStageAndRelease(String release, String stage, String key, String request, String expected)
            throws IOException {
        var store = new V2Store();
        var _ = store.set(key, "v");
        var words = request.split(" ", -1);
        var data = V2Store.request(7, words[0]).setPath(words[1]).build().toByteArray();
        var log = new RecoveredState(
                new HardState(1, 0, 1), SnapshotMeta.NONE, List.of(new Entry(1, 1, EntryType.NORMAL, data)), 0);
        var outcome = "starts";
        try {
            new V2Deprecation(Settings.DEFAULTS.with("v2-deprecation", stage))
                    .check(
                            Objects.requireNonNull(Version.parse(release)),
                            new Snapshot(SnapshotMeta.NONE, store.save()),
                            store.hasUserKeys(),
                            log);
        } catch (StartException refused) {
            outcome = String.valueOf(refused.getMessage()).replace("detected disallowed ", "");
        }
        assertThat(outcome).isEqualTo(expected);
    }

    @Test
    void theApiCannotBeEnabledAtALaterStage() {
        var settings = Settings.DEFAULTS.with("v2-deprecation", "write-only").with("enable-v2", "true");
        assertThatThrownBy(() -> new V2Deprecation(settings))
                .hasMessage("--enable-v2 and --v2-deprecation=write-only are mutually exclusive");
    }
}
