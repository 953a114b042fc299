package dev.cetera.spring;

import java.io.IOException;
import java.net.URI;
import java.nio.file.FileSystemAlreadyExistsException;
import java.nio.file.FileSystemNotFoundException;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.nio.file.ProviderNotFoundException;
import java.util.Map;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.util.ResourceUtils;

/// Converts Spring's resource locations to the paths that the client reads. Stateless.
final class ResourcePaths {
    private ResourcePaths() {}

    /// Returns the path of a `classpath:` or `file:` location. Any other value is a file name.
    ///
    /// @throws IllegalArgumentException if the location cannot be resolved; the message names `property`
    static Path resolve(String property, String location) {
        if (!location.startsWith(ResourceUtils.CLASSPATH_URL_PREFIX)
                && !location.startsWith(ResourceUtils.FILE_URL_PREFIX)) {
            return Path.of(location);
        }
        var resource = new DefaultResourceLoader().getResource(location);
        try {
            return resource.isFile() ? resource.getFile().toPath() : inArchive(resource.getURI());
        } catch (IOException | FileSystemNotFoundException | ProviderNotFoundException e) {
            throw new IllegalArgumentException("cannot read " + property + "=" + location + ": " + e.getMessage(), e);
        }
    }

    /// The entry is read in place, so no private key is copied to a temporary file. The JVM has one file system for
    /// each archive, which stays open like the class loader's jar.
    private static Path inArchive(URI entry) throws IOException {
        try {
            return FileSystems.newFileSystem(entry, Map.of()).provider().getPath(entry);
        } catch (FileSystemAlreadyExistsException e) {
            return Path.of(entry);
        }
    }
}
