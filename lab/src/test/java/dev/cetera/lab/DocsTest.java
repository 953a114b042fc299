package dev.cetera.lab;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import java.io.IOException;
import java.io.StringWriter;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Compiles the Java examples in the documentation and resolves its relative links and `Class.member` names.
final class DocsTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final Pattern FENCE = Pattern.compile("(?ms)^ *```(\\w*)[^\\n]*\\n(.*?)^ *```");
    private static final Pattern PUBLIC_CLASS = Pattern.compile("(?m)^ *public (?:final )?class (\\w+)");
    private static final Pattern SERVER_API = Pattern.compile("dev\\.cetera\\.(?!client\\.|api\\.|junit\\.)");
    private static final Pattern LINK = Pattern.compile("(?m)(?:]\\(|^\\[[^]\\n]+]: +|\\b(?:src|href)=\")([^\\s)\"]+)");
    private static final Pattern HEADING = Pattern.compile("(?m)^#{1,6} +(.+)$");
    private static final Pattern MEMBER_NAME = Pattern.compile("`([A-Z][a-z]\\w*)((?:\\.\\w+)+)[`(]");
    private static final Pattern FILE_SUFFIX = Pattern.compile("\\.(java|md|yaml)");
    private static final Set<String> JDK_CLASSES = Set.of("Flow", "System");

    @Test
    void javaExamplesCompile(@TempDir Path directory) throws IOException {
        var compiler = ToolProvider.getSystemJavaCompiler();
        var problems = new ArrayList<String>();
        int examples = 0;
        try (var files = compiler.getStandardFileManager(null, Locale.ROOT, StandardCharsets.UTF_8)) {
            for (var page : pages()) {
                var block = FENCE.matcher(Files.readString(page));
                while (block.find()) {
                    if (!block.group(1).equals("java")) {
                        continue;
                    }
                    var source = block.group(2);
                    if (source.contains("org.springframework.")) {
                        continue; // Spring is not on this class path; ExamplesInteropTest compiles the example
                    }
                    var name = PUBLIC_CLASS.matcher(source);
                    if (!name.find()) {
                        problems.add(ROOT.relativize(page) + ": no public class in\n" + source);
                        continue;
                    }
                    var out = Files.createDirectory(directory.resolve("example" + examples++));
                    var file = Files.writeString(out.resolve(name.group(1) + ".java"), source);
                    var release = SERVER_API.matcher(source).find() ? "25" : "17";
                    var classPath = System.getProperty("java.class.path");
                    var options = new ArrayList<>(
                            List.of("--release", release, "-proc:none", "-cp", classPath, "-d", out.toString()));
                    if (source.contains("dev.cetera.junit.")) {
                        // From source, so that the lab need not wait for that module's build.
                        options.addAll(List.of(
                                "-sourcepath",
                                ROOT.resolve("junit/src/main/java").toString()));
                    }
                    var log = new StringWriter();
                    if (!compiler.getTask(log, files, null, options, null, files.getJavaFileObjects(file))
                            .call()) {
                        problems.add(ROOT.relativize(page) + ": " + log);
                    }
                }
            }
        }
        assertThat(problems).isEmpty();
        assertThat(examples).isPositive();
    }

    @Test
    void relativeLinksAndAnchorsResolve() throws IOException {
        var brokenLinks = new ArrayList<String>();
        int links = 0;
        for (var page : pages()) {
            var link = LINK.matcher(prose(page).replaceAll("`[^`\\n]*`", "code"));
            while (link.find()) {
                if (!link.group(1).matches("[a-z]+:.*")) {
                    links++;
                    if (!resolves(page, URI.create(link.group(1)))) {
                        brokenLinks.add(ROOT.relativize(page) + ": " + link.group(1));
                    }
                }
            }
        }
        assertThat(brokenLinks).isEmpty();
        assertThat(links).isPositive();
    }

    @Test
    void namesOfClassMembersResolve() throws IOException {
        var sources = sourcesByClassName();
        var deadNames = new ArrayList<String>();
        int names = 0;
        for (var page : pages()) {
            var name = MEMBER_NAME.matcher(prose(page));
            while (name.find()) {
                if (FILE_SUFFIX.matcher(name.group(2)).matches() || JDK_CLASSES.contains(name.group(1))) {
                    continue;
                }
                names++;
                boolean found = false;
                for (var source : sources.getOrDefault(name.group(1), List.of())) {
                    found |= declarations(source)
                            .containsAll(List.of(name.group(2).substring(1).split("\\.", -1)));
                }
                if (!found) {
                    deadNames.add(ROOT.relativize(page) + ": " + name.group(1) + name.group(2));
                }
            }
        }
        assertThat(deadNames).isEmpty();
        assertThat(names).isPositive();
    }

    /// Sources rather than classes, because not every module is on this class path.
    private static Map<String, List<Path>> sourcesByClassName() throws IOException {
        var sources = new ArrayList<Path>();
        try (var modules = Files.newDirectoryStream(ROOT, module -> Files.isDirectory(module.resolve("src")))) {
            for (var module : modules) {
                try (var files = Files.walk(module.resolve("src"))) {
                    files.filter(file -> file.toString().endsWith(".java")).forEach(sources::add);
                }
            }
        }
        return sources.stream()
                .collect(Collectors.groupingBy(
                        file -> file.getFileName().toString().replace(".java", "")));
    }

    /// The names of the types, methods and fields in a source file.
    private static Set<String> declarations(Path source) throws IOException {
        var compiler = ToolProvider.getSystemJavaCompiler();
        var pending = new ArrayDeque<Tree>();
        try (var files = compiler.getStandardFileManager(null, Locale.ROOT, StandardCharsets.UTF_8)) {
            var task = (JavacTask)
                    compiler.getTask(null, files, null, List.of("-proc:none"), null, files.getJavaFileObjects(source));
            task.parse().forEach(unit -> pending.addAll(unit.getTypeDecls()));
        }
        var names = new HashSet<String>();
        while (!pending.isEmpty()) {
            switch (pending.remove()) {
                case ClassTree type -> {
                    names.add(type.getSimpleName().toString());
                    pending.addAll(type.getMembers());
                }
                case MethodTree method -> names.add(method.getName().toString());
                case VariableTree field -> names.add(field.getName().toString());
                default -> {}
            }
        }
        return names;
    }

    @Test
    void everyAlertHasAValidRunbookLink() throws IOException {
        var rules = Files.readString(ROOT.resolve("packaging/helm/cetera/monitoring/alerts.yaml"));
        var runbook = Pattern.compile("runbook_url: (docs/\\S+)");
        var brokenLinks = new ArrayList<String>();
        var alerts = List.of(rules.split("- alert: ", -1));
        assertThat(alerts).hasSizeGreaterThan(1);
        for (var alert : alerts.subList(1, alerts.size())) {
            var link = runbook.matcher(alert);
            if (!link.find() || !resolves(ROOT.resolve("README.md"), URI.create(link.group(1)))) {
                brokenLinks.add(alert.lines().findFirst().orElseThrow());
            }
        }
        assertThat(brokenLinks).isEmpty();
    }

    private static boolean resolves(Path page, URI link) throws IOException {
        var target = link.getPath().isEmpty() ? page : page.resolveSibling(link.getPath());
        return Files.exists(target)
                && (link.getFragment() == null
                        || !target.toString().endsWith(".md")
                        || anchors(target).contains(link.getFragment()));
    }

    /// The anchors that GitHub derives from the headings. Repeated headings are numbered from the second on.
    private static Set<String> anchors(Path page) throws IOException {
        var anchors = new HashSet<String>();
        var heading = HEADING.matcher(prose(page));
        while (heading.find()) {
            var slug = heading.group(1)
                    .strip()
                    .replaceAll("]\\([^)]*\\)", "")
                    .toLowerCase(Locale.ROOT)
                    .replaceAll("[^\\p{L}\\p{N}_ -]", "")
                    .replace(' ', '-');
            var anchor = slug;
            for (int i = 1; !anchors.add(anchor); i++) {
                anchor = slug + "-" + i;
            }
        }
        return anchors;
    }

    private static String prose(Path page) throws IOException {
        return FENCE.matcher(Files.readString(page)).replaceAll("");
    }

    /// The Markdown files in the repository's root and under `docs`, and the page beside `KnownDifference`.
    private static List<Path> pages() throws IOException {
        var pages = new ArrayList<Path>();
        pages.add(ROOT.resolve("lab/src/main/java/dev/cetera/lab/differential/minor-differences.md"));
        try (var root = Files.list(ROOT);
                var docs = Files.walk(ROOT.resolve("docs"))) {
            root.forEach(pages::add);
            docs.forEach(pages::add);
        }
        return pages.stream()
                .filter(file -> file.toString().endsWith(".md"))
                .sorted()
                .toList();
    }
}
