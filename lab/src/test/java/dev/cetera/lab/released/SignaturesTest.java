package dev.cetera.lab.released;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.testkit.Signatures;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Compiles two versions of small types and checks which changes [Signatures] reports.
class SignaturesTest {
    /// Each line: the expected result | the released source | the current source.
    private static final String CASES = """
            breaks | public class A {} | class A {}
            breaks | public class A {} | public final class A {}
            breaks | public class A {} | public abstract class A {}
            breaks | public class A {} | public class A { public A(int i) {} }
            breaks | public class A implements Cloneable {} | public class A {}
            breaks | public class A { public static class B {} } | public class A {}
            breaks | public class A { public void m() {} } | public class A {}
            breaks | public class A { public void m() {} } | public class A { protected void m() {} }
            breaks | public class A { public void m() {} } | public class A { public final void m() {} }
            breaks | public class A { public void m() {} } | public class A { public static void m() {} }
            breaks | public class A { public void m() {} } | public class A { public void m() throws Exception {} }
            breaks | public class A { public int f; } | public class A { public final int f = 0; }
            breaks | public class A { public Class<Long> f; } | public class A { public Class<Byte> f; }
            breaks | public class A<T> {} | public class A<T extends Number> {}
            breaks | public interface A { int C = 1; } | public interface A { int C = 2; }
            breaks | public interface A { void m(int... i); } | public interface A { void m(int[] i); }
            breaks | public interface A {} | public interface A { void m(); }
            breaks | public interface A {} | public interface A extends Runnable {}
            breaks | public interface A { default void m() {} } | public interface A { void m(); }
            breaks | public enum A { X, Y } | public enum A { X }
            breaks | public record A(int i) {} | public record A(int i, int j) {}
            passes | public record A(int i) {} | public record A(int i, int j) { public A(int i) { this(i, 0); } }
            passes | public enum A { X } | public enum A { X, Y {} }
            passes | public final class A {} | public class A implements Cloneable { public void m() {} }
            passes | public class A { protected final void m() {} } | public class A { public void m() {} }
            passes | public class A { public void m() {} } | public class A extends B {} class B { public void m() {} }
            passes | public interface A { void m(); } | public interface A { default void m() {} default void n() {} }
            passes | public sealed interface A { enum B implements A {} } \
            | public sealed interface A { void m(); enum B implements A { ; public void m() {} } }
            """;

    @TempDir
    Path directory;

    @Test
    void reportsIncompatibleChangesOnly() throws Exception {
        var cases = CASES.lines().map(line -> line.split(" \\| ", -1)).toList();
        var arguments = new ArrayList<>(List.of("-proc:none", "-cp", directory.toString(), "-d", directory.toString()));
        for (int i = 0; i < cases.size(); i++) {
            arguments.add(source("before" + i, cases.get(i)[1]));
            arguments.add(source("after" + i, cases.get(i)[2]));
        }
        var javac = ToolProvider.findFirst("javac").orElseThrow();
        assertThat(javac.run(System.out, System.err, arguments.toArray(String[]::new)))
                .isZero();

        try (var loader = new URLClassLoader(new URL[] {directory.toUri().toURL()})) {
            for (int i = 0; i < cases.size(); i++) {
                var breaks = Signatures.breakingChanges(listing("before" + i, loader), listing("after" + i, loader));
                assertThat(breaks.isEmpty() ? "passes" : "breaks")
                        .as("%s: %s", List.of(cases.get(i)), breaks)
                        .isEqualTo(cases.get(i)[0]);
            }
        }
    }

    private String source(String version, String code) throws Exception {
        var file = Files.createDirectory(directory.resolve(version)).resolve("A.java");
        return Files.writeString(file, "package dev.cetera." + version + "; " + code)
                .toString();
    }

    private static List<String> listing(String version, ClassLoader loader) throws Exception {
        return Signatures.of(List.of("dev.cetera." + version + ".A"), loader).stream()
                .map(line -> line.replace(version, "planted"))
                .toList();
    }
}
