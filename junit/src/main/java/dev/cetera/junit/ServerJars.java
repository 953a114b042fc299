package dev.cetera.junit;

import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// The jars of the server, which the build copies into this library's jar. Stateless.
final class ServerJars {
    private static final String DIRECTORY = "META-INF/cetera/server";

    private ServerJars() {}

    /// Copies the jars into an existing directory and returns the copies.
    static List<Path> extract(Path target) throws IOException {
        var library = library();
        try (var jar = Files.isDirectory(library) ? null : FileSystems.newFileSystem(library)) {
            var source = jar == null ? library.resolve(DIRECTORY) : jar.getPath(DIRECTORY);
            if (!Files.isDirectory(source)) {
                throw new IOException(library + " lacks the server's jars; use the jar that `mvn package` builds");
            }
            var copies = new ArrayList<Path>();
            try (var files = Files.list(source)) {
                for (var file : files.sorted().toList()) {
                    copies.add(
                            Files.copy(file, target.resolve(file.getFileName().toString())));
                }
            }
            return copies;
        }
    }

    private static Path library() throws IOException {
        try {
            return Path.of(ServerJars.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
        } catch (URISyntaxException e) {
            throw new IOException("cannot locate the cetera-junit jar", e);
        }
    }
}
