package dev.cetera.lab.fuzz;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;

/// Runs every target, without Jazzer, on its corpus and on a fixed series of recipes. The corpus is in this
/// package's resources; each file is a reproducer or an extreme input.
final class FuzzTest {
    /// The number of recipes per target: as many as a few seconds allow.
    private static final Map<String, Integer> RECIPE_COUNTS = Map.ofEntries(
            Map.entry("wal", 300),
            Map.entry("snap", 1_000),
            Map.entry("v2-tree", 800),
            Map.entry("bolt", 500),
            Map.entry("database", 150),
            Map.entry("received-database", 250),
            Map.entry("backup-log", 800),
            Map.entry("entries", 250),
            Map.entry("message", 8_000),
            Map.entry("message-stream", 2_500),
            Map.entry("append-stream", 2_500),
            Map.entry("requests", 200),
            Map.entry("client-http", 800),
            Map.entry("peer-http", 800),
            Map.entry("gateway-json", 200),
            Map.entry("v2-form", 300),
            Map.entry("flags", 3_000),
            Map.entry("config-file", 1_000),
            Map.entry("ctl-arguments", 300),
            Map.entry("ctl-txn", 300),
            Map.entry("console-value", 300),
            Map.entry("console-kubernetes", 300),
            Map.entry("console-editor", 300),
            Map.entry("console-import", 300),
            Map.entry("metrics", 300),
            Map.entry("go-values", 300),
            Map.entry("token", 300),
            Map.entry("certificate", 100),
            Map.entry("pem", 300),
            Map.entry("client-hello", 300));

    private static final Logger ROOT_LOGGER = Logger.getLogger("");
    private static final Level ORIGINAL_LEVEL = Objects.requireNonNull(ROOT_LOGGER.getLevel());

    @BeforeAll
    static void disableLogging() {
        ROOT_LOGGER.setLevel(Level.OFF);
    }

    @AfterAll
    static void restoreLogging() {
        ROOT_LOGGER.setLevel(ORIGINAL_LEVEL);
    }

    private static Path resources(String folder) {
        var url = FuzzTest.class.getResource(folder);
        try {
            return Path.of(Objects.requireNonNull(url, folder).toURI());
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
    }

    /// The files of the corpus, and files of real members where a target can begin with one.
    private static Map<String, byte[]> corpus(String target) throws IOException {
        var inputs = new TreeMap<String, byte[]>();
        try (var files = Files.list(resources(target))) {
            for (var file : files.toList()) {
                inputs.put(file.getFileName().toString(), Files.readAllBytes(file));
            }
        }
        var golden = resources("/golden/rich-3.3");
        switch (target) {
            case "bolt", "database", "received-database" ->
                inputs.put("of a real member", Files.readAllBytes(golden.resolve("db")));
            case "wal", "snap" -> {
                try (var files = Files.list(golden)) {
                    for (var file : files.filter(path -> path.toString().endsWith("." + target))
                            .toList()) {
                        var bundle = Bundle.of(file.getFileName().toString(), Files.readAllBytes(file));
                        inputs.put("of a real member", bundle.pack());
                    }
                }
            }
            default -> {}
        }
        return inputs;
    }

    @TestFactory
    @Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    Stream<DynamicTest> corpusAndRecipesCauseNoFindingInAnyTarget() {
        return Targets.names().stream().map(name -> dynamicTest(name, () -> replay(name)));
    }

    private static void replay(String name) throws IOException {
        var target = Targets.named(name);
        Oracle.warmUp(target);
        for (var file : corpus(name).entrySet()) {
            check(target, file.getKey(), file.getValue());
        }
        assertThat(RECIPE_COUNTS).containsKey(name);
        for (int i = 0; i < RECIPE_COUNTS.getOrDefault(name, 0); i++) {
            check(
                    target,
                    "recipe " + i,
                    Recipes.recipe(i % target.seeds().size(), i / target.seeds().size()));
        }
    }

    private static void check(FuzzTarget target, String description, byte[] generated) throws IOException {
        for (byte[] input : Recipes.expand(target, generated)) {
            if (Oracle.evaluate(target, input) instanceof Oracle.Verdict.Failed(var finding)) {
                var file = Files.write(Files.createTempFile("fuzz-", ".input"), input);
                fail(description + ", saved as " + file + ": " + finding);
            }
        }
    }
}
