package dev.cetera.lab.mutation;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringWriter;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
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

    /// For a single member, every nth seed also runs the cluster simulation with clients. The disk-only simulation
    /// is fast but performs no reads.
    private static final int CLUSTER_SEED_INTERVAL = 5;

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
            return Files.readString(root().resolve(file));
        } catch (IOException e) {
            throw new MutationException("cannot read " + file + ": " + e.getMessage(), e);
        }
    }

    /// Returns the repository root, which must exist because mutations edit the source files.
    private static Path root() {
        Path folder;
        try {
            folder = Path.of(
                    Objects.requireNonNull(Mutant.class.getProtectionDomain().getCodeSource())
                            .getLocation()
                            .toURI());
        } catch (java.net.URISyntaxException e) {
            throw new IllegalStateException(e);
        }
        for (Path directory = folder; directory != null; directory = directory.getParent()) {
            if (Files.isDirectory(directory.resolve("raft/src/main/java"))
                    && Files.exists(directory.resolve("pom.xml"))) {
                return directory;
            }
        }
        throw new MutationException("the product's source is not found above " + folder);
    }

    // Simulation

    /// Simulates a cluster of the given size. A single member runs the disk simulation, then the file simulation
    /// and, for some seeds, the cluster simulation.
    ///
    /// @throws AssertionError if an invariant is violated
    void simulate(long seed, int members) {
        try {
            if (members == 1) {
                var _ = runMethod("dev.cetera.lab.sim.Simulation", long.class).invoke(seed);
                var _ = runMethod("dev.cetera.lab.sim.FileSimulation", long.class)
                        .invoke(seed);
            }
            if (members > 1 || seed % CLUSTER_SEED_INTERVAL == 0) {
                var _ = runMethod("dev.cetera.lab.sim.ClusterSimulation", long.class, int.class)
                        .invoke(seed, members);
            }
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    /// Simulates a cluster with `--autopilot`.
    ///
    /// @throws AssertionError if an invariant is violated
    void simulateAutopilot(long seed, int members) {
        try {
            var _ = runMethod("dev.cetera.lab.sim.AutopilotSimulation", long.class, int.class)
                    .invoke(seed, members);
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }

    private MethodHandle runMethod(String name, Class<?>... parameters) throws ReflectiveOperationException {
        var type = classLoader.loadClass(name);
        var method = type.getMethod("run", parameters);
        return MethodHandles.publicLookup()
                .findStatic(type, "run", MethodType.methodType(method.getReturnType(), parameters));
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
