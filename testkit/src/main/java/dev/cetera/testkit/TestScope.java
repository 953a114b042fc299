package dev.cetera.testkit;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/// Provides a test's temporary directory and closes its resources. If the test fails, the directory is kept, a thread
/// dump is added to it, and its path is printed to standard error. Otherwise it is deleted.
///
/// Register it per test: `@RegisterExtension final TestScope scope = new TestScope();`
///
/// In a static field it is shared by all tests of the class. Resources are then closed after the last test, and the
/// directory is kept if any test failed.
///
/// Confined to the test's thread.
public final class TestScope implements BeforeAllCallback, AfterEachCallback, AfterAllCallback {
    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private @Nullable Path directory;
    /// The class whose static field this is; null for the scope of one test.
    private @Nullable ExtensionContext owner;

    private boolean failed;

    /// Returns the directory of this test or class, creating it on the first call.
    public Path directory() {
        if (directory == null) {
            try {
                directory = Files.createTempDirectory("cetera-test-");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return directory;
    }

    /// Closes `resource` after the test or class. Resources are closed in reverse order of registration.
    public <T extends AutoCloseable> T closing(T resource) {
        resources.push(resource);
        return resource;
    }

    /// JUnit calls this only for an extension in a static field, and again for each nested class.
    @Override
    public void beforeAll(ExtensionContext context) {
        if (owner == null) {
            owner = context;
        }
    }

    @Override
    public void afterEach(ExtensionContext context) throws Exception {
        recordFailure(context);
        if (owner == null) {
            close(context);
        }
    }

    /// A failure reported here comes from the class-level setup.
    @Override
    public void afterAll(ExtensionContext context) throws Exception {
        recordFailure(context);
        if (context.equals(owner)) {
            owner = null;
            close(context);
        }
    }

    private void recordFailure(ExtensionContext context) throws IOException {
        if (context.getExecutionException().isPresent()) {
            failed = true;
            Files.writeString(
                    directory().resolve("threads.txt"), context.getDisplayName() + "\n" + threadDump(), CREATE, APPEND);
            printDirectory(context);
        }
    }

    private void printDirectory(ExtensionContext context) {
        System.err.println(context.getDisplayName() + " failed; what it left is in " + directory());
    }

    private void close(ExtensionContext context) throws Exception {
        @Nullable Exception firstError = null;
        for (AutoCloseable resource : resources) {
            try {
                resource.close();
            } catch (Exception e) {
                if (firstError == null) {
                    firstError = e;
                } else {
                    firstError.addSuppressed(e);
                }
            }
        }
        if (firstError != null) {
            printDirectory(context);
            throw firstError;
        }
        if (!failed && directory != null) {
            deleteTree(directory);
        }
    }

    private static String threadDump() {
        var dump = new StringBuilder();
        for (Map.Entry<Thread, StackTraceElement[]> thread :
                Thread.getAllStackTraces().entrySet()) {
            dump.append(thread.getKey()).append('\n');
            for (StackTraceElement frame : thread.getValue()) {
                dump.append("    at ").append(frame).append('\n');
            }
        }
        return dump.toString();
    }

    private static void deleteTree(Path root) throws IOException {
        Files.walkFileTree(root, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                Files.delete(file);
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult postVisitDirectory(Path dir, @Nullable IOException e) throws IOException {
                if (e != null) {
                    throw e;
                }
                Files.delete(dir);
                return FileVisitResult.CONTINUE;
            }
        });
    }
}
