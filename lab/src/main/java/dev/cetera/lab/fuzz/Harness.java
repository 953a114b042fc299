package dev.cetera.lab.fuzz;

import dev.cetera.lab.fuzz.Oracle.Verdict;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Jazzer's entry point in the JVM that [JazzerRun] starts. It saves findings instead of throwing them, so that
/// a run continues after one, and keeps the shortest input for each. Confined to Jazzer's fuzzing thread.
public final class Harness {
    static final String TARGET_PROPERTY = "cetera.fuzz.target";
    static final String EVIDENCE_PROPERTY = "cetera.fuzz.evidence";

    /// Starts the log line that names the input file of a new finding.
    static final String FINDING_PREFIX = "FINDING ";

    private static @Nullable Harness instance;

    private final FuzzTarget target;
    private final Path evidenceDir = Path.of(System.getProperty(EVIDENCE_PROPERTY));

    /// The length of the saved input, by kind of finding.
    private final Map<String, Integer> savedLengths = new HashMap<>();

    private Harness(FuzzTarget target) {
        this.target = target;
    }

    /// Called by Jazzer before the first input.
    public static void fuzzerInitialize() throws IOException {
        initialize(Targets.named(System.getProperty(TARGET_PROPERTY)));
    }

    static void initialize(FuzzTarget target) {
        // Parsers may log every input that they reject.
        Logger.getLogger("").setLevel(Level.OFF);
        Oracle.warmUp(target);
        instance = new Harness(target);
    }

    /// Called by Jazzer for each input.
    public static void fuzzerTestOneInput(byte[] generated) throws IOException {
        Objects.requireNonNull(instance).run(generated);
    }

    private void run(byte[] generated) throws IOException {
        for (byte[] input : Recipes.expand(target, generated)) {
            if (Oracle.evaluate(target, input) instanceof Verdict.Failed(var finding)) {
                save(finding, input);
            }
        }
    }

    private void save(Finding finding, byte[] input) throws IOException {
        var savedLength = savedLengths.get(finding.kind());
        if (savedLength != null && savedLength <= input.length) {
            return;
        }
        savedLengths.put(finding.kind(), input.length);
        var name = finding.kind().replaceAll("[^A-Za-z0-9.]+", "-");
        Files.write(evidenceDir.resolve(name), input);
        Files.writeString(evidenceDir.resolve(name + ".txt"), finding.kind() + "\n" + printable(finding.text()));
        if (savedLength == null) {
            System.out.println(FINDING_PREFIX + evidenceDir.resolve(name));
        }
    }

    /// Replaces lone surrogates, which a message may quote and UTF-8 cannot encode.
    private static String printable(String text) {
        return text.replaceAll("\\p{Cs}", "?");
    }
}
