package dev.cetera.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class CompactionTest {
    @Test
    void isBehindUntilItHasScannedTwiceTheRecordsWrittenSinceItsStart() throws IOException {
        var fixture = new IndexFixture().put(0, 300).put(0, 300);
        var store = fixture.store;
        var compaction =
                ((Outcome.Success<Compaction>) store.compact(store.view().revision())).value();
        assertThat(compaction.isBehind()).isFalse();
        fixture.put(0, 100);
        assertThat(compaction.isBehind()).isTrue();
        while (compaction.step()) {
            store.releaseObsolete();
        }
        assertThat(compaction.scannedRecords()).isEqualTo(600);
        fixture.put(0, 200);
        assertThat(compaction.isBehind()).isFalse();
        fixture.put(0, 1);
        assertThat(compaction.isBehind()).isTrue();
    }
}
