package dev.cetera.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.schema.Bucket;
import dev.cetera.schema.Revision;
import java.util.zip.CRC32C;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A compaction at revision 5 that follows one at revision 3 and leaves no live key.
final class CompactionHasherTest {
    private static final byte[] RECORD = {1, 2, 3};

    private final CompactionHashes hashes = new CompactionHashes();

    private void compactStartingWith(byte[] firstKey) {
        var hasher = new CompactionHasher(5, 3, hashes);
        hasher.add(firstKey, RECORD, false);
        hasher.add(Revision.putKey(4, 0), RECORD, false);
        hasher.add(Revision.tombstoneKey(5, 0), RECORD, true);
        hasher.finish();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void hashWithoutLiveKeysSkipsCompactedRecordsAndIsAmbiguous(boolean tombstone) {
        compactStartingWith(tombstone ? Revision.tombstoneKey(3, 0) : Revision.putKey(3, 0));

        var crc = new CRC32C();
        crc.update(Bucket.KEY.bytes());
        crc.update(Revision.putKey(4, 0));
        crc.update(RECORD);
        crc.update(Revision.tombstoneKey(5, 0));
        crc.update(RECORD);
        assertThat(hashes.atRevision(5)).isEqualTo(new KvHash((int) crc.getValue(), 5, 3, true));
        assertThat(hashes.newerThan(0)).isEmpty();
    }
}
