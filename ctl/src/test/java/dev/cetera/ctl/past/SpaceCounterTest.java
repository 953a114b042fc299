package dev.cetera.ctl.past;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.ctl.backup.ModelCluster;
import dev.cetera.ctl.past.SpaceReport.Usage;
import dev.cetera.disk.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Random;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SpaceCounterTest {
    @ParameterizedTest
    @CsvSource({
        "/registry/pods/a/b, 0, 2, /registry/pods/",
        "/registry/pods/a/b, 0, 1, /registry/",
        "/registry/pods/a/b, 15, 1, /registry/pods/a/",
        "/registry/pods/web12, 15, 2, /registry/pods/web",
        "/registry/pods/12, 15, 2, /registry/pods/",
        "app/, 4, 2, app/",
        "12, 0, 2, 1"
    })
    void segmentsAreCountedAfterTheSharedPrefix(String key, int start, int depth, String prefix) {
        assertThat(key.substring(0, new KeyPrefix(start, depth).lengthIn(key.getBytes(UTF_8))))
                .isEqualTo(prefix);
    }

    @Test
    void theSumsAreThoseOfAModel(@TempDir Path dir) throws IOException {
        for (int seed = 0; seed < 20; seed++) {
            var random = new Random(seed);
            var cluster = generate(random);
            var prefix = ByteString.copyFromUtf8(seed % 2 == 0 ? "" : "a");
            var rule = new KeyPrefix(prefix.size(), 1 + seed % 3);
            long revision = cluster.revision() - seed % 5;
            var versions = versions(cluster, revision, prefix);
            var byPrefix = sum(versions, key -> key.substring(0, rule.lengthIn(key.toByteArray())));
            var byKey = sum(versions, key -> key);
            var file = Files.write(dir.resolve("db"), cluster.snapshotBytes(cluster.revision()));
            try (var history = StoredHistory.ofFile(Disk.real(), file, revision, Meter.NONE)) {
                var report = SpaceCounter.count(history, prefix, rule.depth(), 5, dir);

                assertThat(sum(versions, _ -> prefix)).containsExactly(report.total());
                assertThat(report.prefixCount()).isEqualTo(byPrefix.size());
                assertLargest(report.prefixes(), byPrefix, usage -> usage.liveBytes() + usage.historyBytes());
                assertLargest(report.keys(), byKey, Usage::historyBytes);
            }
        }
    }

    /// The keys have several depths, so that the keys of one prefix are not adjacent.
    private static ModelCluster generate(Random random) {
        var cluster = new ModelCluster();
        for (int txn = 0; txn < 80; txn++) {
            var key = random.ints(random.nextInt(1, 5), 0, 4)
                    .mapToObj(index -> "a/1b".substring(index, index + 1))
                    .collect(Collectors.joining());
            boolean deletes = cluster.keys(cluster.revision()).containsKey(key) && random.nextBoolean();
            cluster.txn(deletes ? "-" + key : key + "=" + "v".repeat(random.nextInt(200)));
        }
        return cluster;
    }

    private static List<Usage> versions(ModelCluster cluster, long revision, ByteString prefix) {
        var live = cluster.keys(revision).values();
        var versions = new ArrayList<Usage>();
        for (long current = 2; current <= revision; current++) {
            cluster.events(current).stream()
                    .map(Event::getKv)
                    .filter(version -> version.getKey().startsWith(prefix))
                    .forEach(version -> {
                        int bytes = version.getKey().size() + version.getValue().size();
                        versions.add(
                                live.contains(version)
                                        ? new Usage(version.getKey(), 1, bytes, 0, 0)
                                        : new Usage(version.getKey(), 0, 0, 1, bytes));
                    });
        }
        return versions;
    }

    private static Collection<Usage> sum(List<Usage> versions, UnaryOperator<ByteString> name) {
        return versions.stream().collect(Collectors.groupingBy(usage -> name.apply(usage.name()))).entrySet().stream()
                .map(group -> new Usage(
                        group.getKey(),
                        group.getValue().stream().mapToLong(Usage::liveKeys).sum(),
                        group.getValue().stream().mapToLong(Usage::liveBytes).sum(),
                        group.getValue().stream()
                                .mapToLong(Usage::historyVersions)
                                .sum(),
                        group.getValue().stream().mapToLong(Usage::historyBytes).sum()))
                .toList();
    }

    private static void assertLargest(List<Usage> reported, Collection<Usage> all, ToLongFunction<Usage> weight) {
        var weights = all.stream()
                .mapToLong(weight)
                .filter(value -> value > 0)
                .sorted()
                .boxed()
                .toList()
                .reversed();
        assertThat(reported).isSubsetOf(all).doesNotHaveDuplicates();
        assertThat(reported.stream().map(weight::applyAsLong))
                .containsExactlyElementsOf(weights.subList(0, Math.min(5, weights.size())));
    }
}
