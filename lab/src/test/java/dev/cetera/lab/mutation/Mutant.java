package dev.cetera.lab.mutation;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringWriter;
import java.lang.reflect.InvocationTargetException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import javax.tools.FileObject;
import javax.tools.ForwardingJavaFileManager;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;

/// The product and the simulator, reloaded with some classes modified. The loaded classes are released with this
/// object.
final class Mutant {
    private static final String PRODUCT_PREFIX = "dev.cetera.";

    /// The package of the generated code, which is most of the bytecode and is shared by all mutants.
    private static final String SHARED_PREFIX = "dev.cetera.api.";

    /// Disables the shrinking of failing histories. They are never read here, and shrinking would dominate the run
    /// time.
    private static final Mutation.Edit DISABLE_SHRINKING = new Mutation.Edit(
            "lab/src/main/java/dev/cetera/lab/check/HistoryShrinker.java",
            "    private int tries = MAX_TRIES;\n",
            "    private int tries = 0;\n");

    /// Reused, because indexing the class path takes longer than compiling a mutation. One thread uses each at a time.
    private static final Queue<StandardJavaFileManager> IDLE_FILE_MANAGERS = new ConcurrentLinkedQueue<>();

    private final MutantClassLoader classLoader;

    private Mutant(Map<String, byte[]> mutatedClasses) {
        classLoader = new MutantClassLoader(mutatedClasses);
    }

    /// Applies and compiles the edits in memory.
    ///
    /// @throws MutationException if the edits do not apply or do not compile
    static Mutant of(List<Mutation.Edit> edits) {
        var allEdits = new ArrayList<>(edits);
        allEdits.add(DISABLE_SHRINKING);
        return new Mutant(compile(applyEdits(allEdits)));
    }

    /// Returns the contents of the edited files, by path.
    ///
    /// @throws MutationException if the edits do not apply
    static Map<String, String> applyEdits(List<Mutation.Edit> edits) {
        var sources = new LinkedHashMap<String, String>();
        for (var edit : edits) {
            sources.put(edit.file(), edit.applyTo(sources.computeIfAbsent(edit.file(), Mutant::read)));
        }
        return sources;
    }

    private static String read(String file) {
        try {
            return Files.readString(Path.of("..", file));
        } catch (IOException e) {
            throw new MutationException("cannot read " + file + ": " + e.getMessage(), e);
        }
    }

    // Simulation

    /// One deterministic run of a simulation.
    record Run(Class<?> simulation, int members, long seed) {}

    /// Simulates a run, and returns its failure message, if any.
    Optional<String> failure(Run run) {
        try {
            var simulation = classLoader.loadClass(run.simulation().getName());
            if (run.members() == 1) {
                simulation.getMethod("run", long.class).invoke(null, run.seed());
            } else {
                simulation.getMethod("run", long.class, int.class).invoke(null, run.seed(), run.members());
            }
            return Optional.empty();
        } catch (InvocationTargetException e) {
            var failure = e.getTargetException();
            // The cause omits the replay instructions and the trace, which a pattern could match by accident.
            return Optional.of(
                    Objects.requireNonNullElse(failure.getCause(), failure).toString());
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("cannot start the simulation", e);
        }
    }

    // Class loading

    /// Defines Cetera's classes itself, substituting the mutated ones, and delegates all other classes to its parent.
    private static final class MutantClassLoader extends ClassLoader {
        static {
            registerAsParallelCapable();
        }

        private final Map<String, byte[]> mutatedClasses;

        MutantClassLoader(Map<String, byte[]> mutatedClasses) {
            super(Mutant.class.getClassLoader());
            this.mutatedClasses = mutatedClasses;
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (!name.startsWith(PRODUCT_PREFIX)
                    || (name.startsWith(SHARED_PREFIX) && !mutatedClasses.containsKey(name))) {
                return super.loadClass(name, resolve);
            }
            synchronized (getClassLoadingLock(name)) {
                var loaded = findLoadedClass(name);
                return loaded != null ? loaded : define(name);
            }
        }

        private Class<?> define(String name) throws ClassNotFoundException {
            var bytes = mutatedClasses.get(name);
            if (bytes == null) {
                try (var in = getResourceAsStream(name.replace('.', '/') + ".class")) {
                    if (in == null) {
                        throw new ClassNotFoundException(name);
                    }
                    bytes = in.readAllBytes();
                } catch (IOException e) {
                    throw new ClassNotFoundException(name, e);
                }
            }
            return defineClass(name, bytes, 0, bytes.length);
        }
    }

    // Compilation

    private static Map<String, byte[]> compile(Map<String, String> sources) {
        var compiler = ToolProvider.getSystemJavaCompiler();
        if (compiler == null) {
            throw new MutationException("this runtime has no compiler; a JDK is required");
        }
        var messages = new StringWriter();
        var options = List.of("-proc:none", "-nowarn", "-implicit:none", "-cp", System.getProperty("java.class.path"));
        var units = new ArrayList<Source>();
        sources.forEach((file, text) -> units.add(new Source(file, text)));
        var fileManager = Objects.requireNonNullElseGet(
                IDLE_FILE_MANAGERS.poll(), () -> compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8));
        try {
            var memory = new MemoryFileManager(fileManager);
            if (!compiler.getTask(messages, memory, null, options, null, units).call()) {
                throw new MutationException("cannot compile the mutated source:\n" + messages);
            }
            return memory.classes();
        } finally {
            IDLE_FILE_MANAGERS.add(fileManager);
        }
    }

    private static final class Source extends SimpleJavaFileObject {
        private final String text;

        Source(String file, String text) {
            super(URI.create("memory:///" + file), Kind.SOURCE);
            this.text = text;
        }

        @Override
        public CharSequence getCharContent(boolean ignoreEncodingErrors) {
            return text;
        }
    }

    private static final class CompiledClass extends SimpleJavaFileObject {
        private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

        CompiledClass(String name) {
            super(URI.create("memory:///" + name + ".class"), Kind.CLASS);
        }

        @Override
        public OutputStream openOutputStream() {
            return bytes;
        }
    }

    private static final class MemoryFileManager extends ForwardingJavaFileManager<StandardJavaFileManager> {
        private final Map<String, CompiledClass> compiled = new HashMap<>();

        MemoryFileManager(StandardJavaFileManager files) {
            super(files);
        }

        @Override
        public JavaFileObject getJavaFileForOutput(
                JavaFileManager.Location location,
                String name,
                JavaFileObject.Kind kind,
                @Nullable FileObject sibling) {
            return compiled.computeIfAbsent(name, CompiledClass::new);
        }

        Map<String, byte[]> classes() {
            var classes = new HashMap<String, byte[]>();
            compiled.forEach((name, file) -> classes.put(name, file.bytes.toByteArray()));
            return classes;
        }
    }
}
