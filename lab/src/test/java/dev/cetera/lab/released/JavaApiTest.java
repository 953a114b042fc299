package dev.cetera.lab.released;

import dev.cetera.api.Refusal;
import dev.cetera.client.Client;
import dev.cetera.testkit.ReleasedApi;
import dev.cetera.testkit.Signatures;
import java.lang.module.ModuleDescriptor.Exports;
import java.lang.module.ModuleFinder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Programs written against the released Java API still compile and link. [Signatures] defines the rules.
class JavaApiTest {
    @Test
    void theReleasedApiIsIntact() throws Exception {
        ReleasedApi.assertCompatible("java-api", listing());
    }

    private static List<String> listing() throws Exception {
        var lines = new ArrayList<String>();
        var roots = new ArrayList<>(
                List.of("dev.cetera.embed.Cetera", "dev.cetera.config.Config", "dev.cetera.node.RemovedException"));
        for (var apiClass : List.of(Refusal.class, Client.class)) {
            var location = apiClass.getProtectionDomain().getCodeSource().getLocation();
            var module = ModuleFinder.of(Path.of(location.toURI()))
                    .findAll()
                    .iterator()
                    .next();
            var exported = module.descriptor().exports().stream()
                    .filter(export -> !export.isQualified())
                    .map(Exports::source)
                    .sorted()
                    .toList();
            lines.add("module " + module.descriptor().name());
            exported.forEach(name -> lines.add("  exports " + name));
            try (var reader = module.open();
                    var files = reader.list()) {
                files.filter(file -> file.matches("[\\w/]+\\.class"))
                        .map(file -> file.replace(".class", "").replace('/', '.'))
                        .filter(name -> exported.contains(name.substring(0, name.lastIndexOf('.'))))
                        .forEach(roots::add);
            }
        }
        lines.addAll(Signatures.of(roots, JavaApiTest.class.getClassLoader()));
        return lines;
    }
}
