package dev.cetera.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.bolt.ShrinkPolicy;
import dev.cetera.schema.Replacement;
import dev.cetera.schema.Revision;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class RevisionLogTest {
    @Test
    void gapsOfAReplacedBackendAreNotJudgedByItsSuccessor() throws IOException {
        var fixture = new IndexFixture().put(0, 10).put(0, 10);
        fixture.compact();
        var store = fixture.store;
        var view = store.retainView();
        var snapshot = store.snapshot();

        var path = Path.of("/data/received");
        fixture.disk.put(path, new IndexFixture().put(0, 30).disk.bytes(IndexFixture.DB));
        try (var replacement = Replacement.open(fixture.disk, path, ShrinkPolicy.NEVER);
                var received = replacement.snapshot()) {
            var index = store.index(received);
            fixture.backend.replaceWith(replacement, () -> store.replaceWith(index));
        }

        int records = 0;
        try (var log = new RevisionLog(view, store, snapshot, new Revision(0, 0))) {
            while (log.next()) {
                records++;
            }
        }
        assertThat(records).isEqualTo(10);
    }
}
