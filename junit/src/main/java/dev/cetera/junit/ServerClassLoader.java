package dev.cetera.junit;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLConnection;
import java.net.URLStreamHandler;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import org.jspecify.annotations.Nullable;

/// Isolates the server's classes from the application's, so that each has its own versions of gRPC, Netty and protobuf.
///
/// Unlike `URLClassLoader`, it opens each jar only once. The files can therefore be deleted as they are opened, and
/// none remains even if the JVM is killed.
///
/// Thread-safe.
final class ServerClassLoader extends ClassLoader {
    static {
        registerAsParallelCapable();
    }

    private final List<JarFile> jars = new ArrayList<>();

    /// Opens and deletes `files`.
    ServerClassLoader(List<Path> files) throws IOException {
        super("cetera-server", getPlatformClassLoader());
        for (var file : files) {
            jars.add(new JarFile(file.toFile(), false, JarFile.OPEN_READ | JarFile.OPEN_DELETE, Runtime.version()));
        }
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
        var path = name.replace('.', '/') + ".class";
        for (var jar : jars) {
            var entry = jar.getJarEntry(path);
            if (entry != null) {
                try (var in = jar.getInputStream(entry)) {
                    var bytes = in.readAllBytes();
                    return defineClass(name, bytes, 0, bytes.length);
                } catch (IOException e) {
                    throw new ClassNotFoundException(name, e);
                }
            }
        }
        throw new ClassNotFoundException(name);
    }

    @Override
    protected @Nullable URL findResource(String name) {
        try {
            var urls = findResources(name);
            return urls.hasMoreElements() ? urls.nextElement() : null;
        } catch (IOException e) {
            return null;
        }
    }

    @Override
    @SuppressWarnings("deprecation") // Java 17 lacks URL.of
    protected Enumeration<URL> findResources(String name) throws IOException {
        var urls = new ArrayList<URL>();
        for (var jar : jars) {
            var entry = jar.getJarEntry(name);
            if (entry != null) {
                urls.add(new URL("cetera", "", -1, jar.getName() + "!/" + name, new EntryHandler(jar, entry)));
            }
        }
        return Collections.enumeration(urls);
    }

    private static final class EntryHandler extends URLStreamHandler {
        private final JarFile jar;
        private final JarEntry entry;

        EntryHandler(JarFile jar, JarEntry entry) {
            this.jar = jar;
            this.entry = entry;
        }

        @Override
        protected URLConnection openConnection(URL location) {
            return new URLConnection(location) {
                @Override
                public void connect() {}

                @Override
                public InputStream getInputStream() throws IOException {
                    return jar.getInputStream(entry);
                }
            };
        }
    }
}
