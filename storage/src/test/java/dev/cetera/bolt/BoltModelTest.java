package dev.cetera.bolt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.disk.FakeDisk;
import dev.cetera.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/// Random work on a bolt file against [BoltModel], with readers that stay open over many commits.
class BoltModelTest {
    private static final Path FILE = Path.of("/d/db");
    private static final int SEEDS = 40;
    private static final int COMMITS = 25;

    /// A read transaction and its expected contents.
    private record Reader(ReadTx tx, BoltModel model) {}

    @Test
    void randomOperationsMatchTreeMapModel() throws IOException {
        for (long seed : Seeds.range(0, SEEDS)) {
            run(seed, options -> options);
        }
    }

    /// etcd creates such files on some arm64 kernels.
    @Test
    void pagesOf64KiBMatchTreeMapModel() throws IOException {
        for (long seed : Seeds.range(0, 4)) {
            run(seed, options -> options.withPageSize(64 << 10));
        }
    }

    private static void run(long seed, UnaryOperator<BoltOptions> customizer) throws IOException {
        var random = new Random(seed);
        var disk = new FakeDisk(seed);
        disk.put(Path.of("/d/other"), new byte[0]);
        var options = customizer.apply(BoltModel.randomOptions(random));
        var bolt = Bolt.open(disk, FILE, options);
        var model = new BoltModel();
        List<Reader> readers = new ArrayList<>();
        for (int commit = 0; commit < COMMITS; commit++) {
            var description = "seed " + seed + " commit " + commit;
            var nextModel = model.copy();
            try (var tx = bolt.write()) {
                assertThat(tx.check()).as(description).isEmpty();
                for (int i = random.nextInt(6); i > 0; i--) {
                    nextModel.applyRandomChange(random, tx);
                }
                nextModel.assertMatches(tx, description);
                nextModel.assertLookupsMatch(tx, random, description);
                if (random.nextInt(5) > 0) {
                    tx.commit();
                    model = nextModel;
                }
            }
            for (int i = random.nextInt(20); i > 0; i--) {
                bolt.shrink();
            }
            var tx = bolt.read();
            model.assertMatches(tx, description);
            model.assertLookupsMatch(tx, random, description);
            assertThat(tx.check()).as(description).isEmpty();
            assertThat(bolt.sizeInUse()).as(description).isBetween(2L * options.pageSize(), bolt.size());
            readers.add(new Reader(tx, model.copy()));
            while (readers.size() > random.nextInt(5)) {
                var closingReader = readers.remove(random.nextInt(readers.size()));
                closingReader.model.assertMatches(closingReader.tx, description);
                closingReader.tx.close();
            }
            if (random.nextInt(6) == 0) {
                for (var reader : readers) {
                    reader.model.assertMatches(reader.tx, description);
                    reader.tx.close();
                }
                readers.clear();
                bolt.close();
                bolt = Bolt.open(disk, FILE, options.withFreelist(BoltModel.randomFreelistForm(random)));
            }
        }
        bolt.close();
        for (var reader : readers) {
            reader.model.assertMatches(reader.tx, "seed " + seed + " after close");
            reader.tx.close();
        }
    }
}
