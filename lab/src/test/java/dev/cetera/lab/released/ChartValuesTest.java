package dev.cetera.lab.released;

import dev.cetera.testkit.ReleasedApi;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/// The values of the released Helm chart keep their names and defaults.
class ChartValuesTest {
    @Test
    void releasedValuesKeepTheirNamesAndDefaults() throws IOException {
        var text = Files.readString(Path.of("../packaging/helm/cetera/values.yaml"));
        var values = new Load(LoadSettings.builder().build()).loadFromString(text);

        ReleasedApi.assertStillPresent("chart-values", leaves("", values).toList());
    }

    private static Stream<String> leaves(String path, Object value) {
        return value instanceof Map<?, ?> map && !map.isEmpty()
                ? map.entrySet().stream().flatMap(entry -> leaves(path + "." + entry.getKey(), entry.getValue()))
                : Stream.of(path + " '" + value + "'");
    }
}
