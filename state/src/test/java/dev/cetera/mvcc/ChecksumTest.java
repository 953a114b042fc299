package dev.cetera.mvcc;

import static dev.cetera.mvcc.IndexFixture.ALL;
import static dev.cetera.mvcc.IndexFixture.flipBit;
import static dev.cetera.mvcc.IndexFixture.key;
import static dev.cetera.mvcc.IndexFixture.value;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.disk.CorruptionException;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.RecordCheck;
import dev.cetera.schema.Revision;
import java.io.IOException;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/// Flipped bits in the backend. Key n was put at revision n + 2.
class ChecksumTest {
    private final IndexFixture fixture = new IndexFixture().put(0, 300);

    ChecksumTest() throws IOException {}

    private static void assertMismatchAt(long revision, ThrowingCallable read) {
        assertThatThrownBy(read)
                .isInstanceOf(CorruptionException.class)
                .hasMessageMatching("checksum mismatch at key revision " + revision + "[_:].*\\(/data/db\\)");
    }

    private void checkRecords() throws IOException {
        try (var snapshot = fixture.backend.snapshot()) {
            new RecordCheck(snapshot).finish();
        }
    }

    @Test
    void everyReadPathDetectsCorruptValue() throws IOException {
        checkRecords();
        flipBit(fixture.disk, value(40), 3);
        var store = fixture.store;
        assertThat(fixture.range(RangeQuery.singleKey(key(41))).count()).isOne();
        for (var read : List.<ThrowingCallable>of(
                () -> store.range(RangeQuery.singleKey(key(40))),
                () -> Cursors.openAndMeasure(store, RangeSpec.of(ALL), Long.MAX_VALUE, 0),
                () -> store.begin().get(key(40)),
                () -> store.history(2, new History.Limits(1000, Long.MAX_VALUE, Long.MAX_VALUE)),
                () -> store.hashKv(0),
                () -> new Scrub(store).step(Long.MAX_VALUE),
                this::checkRecords,
                store::maintain)) {
            assertMismatchAt(42, read);
        }
    }

    @Test
    void historyScanDetectsCorruptKey() throws IOException {
        flipBit(fixture.disk, key(40), key(40).length - 1);
        assertMismatchAt(42, () -> fixture.store.history(2, new History.Limits(1000, Long.MAX_VALUE, Long.MAX_VALUE)));
    }

    @Test
    void corruptRevisionKeyDoesNotTruncateHistory() throws IOException {
        flipBit(fixture.disk, Revision.putKey(42, 0), 2);
        assertThatThrownBy(() -> fixture.store.history(2, new History.Limits(1000, Long.MAX_VALUE, Long.MAX_VALUE)))
                .hasMessageContaining("revision 42_0 is missing");
    }

    @Test
    void aDamagedRevisionDoesNotHideTheChangeAtTheCompactRevision() throws IOException {
        fixture.compact();
        flipBit(fixture.put(300, 303).disk, Revision.putKey(301, 0), 7);
        assertMismatchAt(
                300, () -> fixture.store.history(301, new History.Limits(1000, Long.MAX_VALUE, Long.MAX_VALUE)));
    }

    @Test
    void corruptKeySeparatorDoesNotHideChangeAtCompactRevision() throws IOException {
        fixture.compact();
        flipBit(fixture.put(300, 303).disk, Revision.putKey(301, 0), 8);
        assertThatThrownBy(() -> fixture.store.history(301, new History.Limits(1000, Long.MAX_VALUE, Long.MAX_VALUE)))
                .hasMessageContaining("invalid revision in bucket key before revision 301");
    }

    @Test
    void corruptLastRevisionFailsStartupInsteadOfRollingBack() throws IOException {
        fixture.compact();
        fixture.put(300, 310).store.commitForClose();
        flipBit(fixture.disk, Revision.putKey(311, 0), 7);
        assertThatThrownBy(() -> new IndexFixture(fixture.disk.kill())).hasMessageContaining("revision 311 is missing");
    }

    @Test
    void compactionFailsOnCorruptKey() throws IOException {
        fixture.put(40, 41);
        flipBit(fixture.disk, key(40), key(40).length - 1);
        assertMismatchAt(302, fixture::compact);
    }

    @Test
    void aDamagedValueThatIsCompactedAwayLeavesAnIntactStore() throws IOException {
        flipBit(fixture.disk, value(40), 3);
        assertThat(fixture.put(40, 41).compact().removedRecords()).isOne();
        checkRecords();
    }

    @Test
    void aRestartDoesNotGiveADamagedRecentValueANewChecksum() throws IOException {
        fixture.compact();
        fixture.put(300, 303);
        flipBit(fixture.disk, value(301), 3);
        assertMismatchAt(303, () -> new IndexFixture(fixture.disk.kill()));
    }

    @Test
    void aRebuildDoesNotGiveADamagedValueANewChecksum() throws IOException {
        flipBit(fixture.disk, value(40), 3);
        fixture.disk.delete(fixture.indexFiles().getFirst());
        assertMismatchAt(42, () -> new IndexFixture(fixture.disk.kill()));
    }

    @Test
    void scrubAndStartupVerifyNonKeyBuckets() throws IOException {
        var role = "a role's permissions".getBytes(UTF_8);
        fixture.backend.put(Bucket.AUTH_ROLES, new byte[] {1}, role);
        flipBit(fixture.commitAndMaintain().disk, role, 0);
        assertThatThrownBy(() -> new Scrub(fixture.store).step(Long.MAX_VALUE))
                .hasMessageContaining("checksum mismatch in the leases, users, roles");
        assertThatThrownBy(() -> new IndexFixture(fixture.disk.kill())).isInstanceOf(CorruptionException.class);
    }
}
