package dev.cetera.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.config.Settings;
import dev.cetera.disk.FakeDisk;
import dev.cetera.node.StartException;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.raft.LogOutline;
import dev.cetera.raft.RecoveredState;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.v2.V2Store;
import dev.cetera.version.Version;
import dev.cetera.wal.Wal;
import dev.cetera.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class V2DeprecationTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            3.3.27 | not-yet               | /1/a       | PUT /1/b    | starts
            3.5.37 | not-yet               | /1/a       | PUT /1/b    | starts
            3.5.37 | write-only            | /1/a       | QGET /1/a   | custom content in v2store for stage --v2-deprecation=write-only
            3.5.37 | gone                  | /2/users/u | QGET /1/a   | custom content in v2store for stage --v2-deprecation=gone
            3.5.37 | write-only            | /2/enabled | PUT /1/b    | starts
            3.5.37 | write-only            | /1/a       | DELETE /1/a | starts
            3.5.37 | write-only-skip-check | /1/a       | QGET /1/a   | starts
            3.6.18 | not-yet               | /1/_a      | QGET /1/a   | custom content in v2store for stage --v2-deprecation=write-only
            3.6.18 | not-yet               | /0/other | PUT /1/b    | v2 WAL for stage --v2-deprecation=write-only
            3.6.18 | not-yet               | /0/other | QGET /1/a   | starts
            3.6.18 | not-yet               | /1/a       | DELETE /1/a | starts
            3.6.18 | write-only-skip-check | /1/a       | PUT /1/b    | starts
            3.7.5  | not-yet               | /1/a       | QGET /1/a   | starts
            """)
    void v2ContentIsRejectedByDeprecationStageAndRelease(
            String release, String stage, String key, String request, String expected) throws IOException {
        var store = new V2Store();
        var _ = store.set(key, "v");
        var words = request.split(" ", -1);
        var data = V2Store.request(7, words[0]).setPath(words[1]).build().toByteArray();
        var state = new HardState(1, 0, 1);
        var entry = new Entry(1, 1, EntryType.NORMAL, data);
        var evicted = new LogOutline(0, 0);
        evicted.append(entry);
        var log = new RecoveredState(state, SnapshotMeta.NONE, evicted, List.of(), 0);
        var outcome = "starts";
        try (var wal = Wal.create(new FakeDisk(1), Path.of("/wal"), new Wal.Metadata(1, 2), new WalOptions(1024))) {
            wal.append(state, List.of(entry));
            wal.sync();
            new V2Deprecation(Settings.DEFAULTS.with("v2-deprecation", stage))
                    .check(
                            Objects.requireNonNull(Version.parse(release)),
                            new Snapshot(SnapshotMeta.NONE, store.save()),
                            store.hasUserKeys(),
                            log,
                            wal.reader());
        } catch (StartException e) {
            outcome = String.valueOf(e.getMessage()).replace("detected disallowed ", "");
        }
        assertThat(outcome).isEqualTo(expected);
    }

    @Test
    void enableV2ConflictsWithWriteOnlyStage() {
        var settings = Settings.DEFAULTS.with("v2-deprecation", "write-only").with("enable-v2", "true");
        assertThatThrownBy(() -> new V2Deprecation(settings))
                .hasMessage("--enable-v2 and --v2-deprecation=write-only are mutually exclusive");
    }
}
