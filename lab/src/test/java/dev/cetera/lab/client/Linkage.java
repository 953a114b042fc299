package dev.cetera.lab.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Checks that compiled classes link against other versions of their libraries than they were compiled with. This
/// covers the code that a test does not run. Stateless.
final class Linkage {
    private Linkage() {}

    /// Returns the fields and methods that classes in `checkedEntries` refer to and that the class path lacks.
    ///
    /// @param pathPattern a pattern for the paths of those classes, below `dev/cetera/`
    static Set<String> unresolvedReferences(Set<Path> checkedEntries, List<Path> classPath, String pathPattern)
            throws IOException {
        var urls = new ArrayList<URL>();
        for (var entry : classPath) {
            urls.add(entry.toUri().toURL());
        }
        var references = new TreeSet<String>();
        for (var entry : checkedEntries) {
            try (var jar = Files.isDirectory(entry) ? null : FileSystems.newFileSystem(entry);
                    var files = Files.walk(jar == null ? entry : jar.getPath("/"))) {
                for (var file : files.filter(
                                candidate -> candidate.toString().matches(".*/dev/cetera/" + pathPattern + "\\.class"))
                        .toList()) {
                    for (var constant : ClassFile.of().parse(file).constantPool()) {
                        if (constant instanceof MemberRefEntry member) {
                            references.add(member.owner().asInternalName() + " " + member.name() + member.type());
                        }
                    }
                }
            }
        }
        assertThat(references)
                .anyMatch(candidate -> candidate.startsWith("io/grpc/"))
                .anyMatch(candidate -> candidate.startsWith("com/google/protobuf/"));
        var members = new HashMap<String, Set<String>>();
        try (var loader = new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            var unresolved = new TreeSet<String>();
            for (var reference : references) {
                var parts = reference.split(" ", 2);
                if (parts[0].matches("(dev/cetera|io/grpc|com/google)/.*")
                        && !members(parts[0], loader, members).contains(parts[1])) {
                    unresolved.add(reference);
                }
            }
            return unresolved;
        }
    }

    /// Returns the declared and inherited members of a class as name and descriptor; none if the class is missing.
    private static Set<String> members(String name, ClassLoader loader, Map<String, Set<String>> cache)
            throws IOException {
        var cached = cache.get(name);
        if (cached != null) {
            return cached;
        }
        var signatures = new HashSet<String>();
        try (var in = loader.getResourceAsStream(name + ".class")) {
            if (in != null) {
                var type = ClassFile.of().parse(in.readAllBytes());
                type.fields()
                        .forEach(field -> signatures.add(
                                field.fieldName() + field.fieldType().stringValue()));
                type.methods()
                        .forEach(method -> signatures.add(
                                method.methodName() + method.methodType().stringValue()));
                for (var parent : Stream.concat(type.superclass().stream(), type.interfaces().stream())
                        .toList()) {
                    signatures.addAll(members(parent.asInternalName(), loader, cache));
                }
            }
        }
        cache.put(name, signatures);
        return signatures;
    }
}
