package dev.cetera.lab.interop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import dev.cetera.ctl.Ctl;
import dev.cetera.ctl.doctor.Finding;
import dev.cetera.ctl.doctor.Severity;
import dev.cetera.ctl.session.Terminal;
import dev.cetera.lab.cluster.Member;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/// Runs ceteractl in this process, with fixed global flags. Arguments are separated by spaces. Immutable.
public record Ceteractl(List<String> globalFlags) {
    /// For commands on files.
    public static final Ceteractl OFFLINE = new Ceteractl(List.of());

    public record Result(int code, String out, String err) {}

    /// The JSON output of the doctor.
    public record Report(List<Finding> findings) {
        /// Returns `SEVERITY check member` of each warning and each unsafe finding.
        public List<String> problems() {
            return findings.stream()
                    .filter(finding -> finding.severity() != Severity.INFO)
                    .map(finding -> (finding.severity() + " " + finding.check() + " " + finding.member()).strip())
                    .toList();
        }

        /// Returns the problems without those of etcd's defaults, the installed patch releases and this machine's disk.
        public List<String> faults() {
            return problems().stream()
                    .filter(problem ->
                            !problem.matches("WARNING (patch-bugs|upgrade-path|slow-disk|open-to-web-pages)\\b.*"))
                    .toList();
        }

        public List<Finding> findingsOf(String check) {
            return findings.stream()
                    .filter(finding -> finding.check().equals(check))
                    .toList();
        }

        public List<String> messages(String check) {
            return findingsOf(check).stream().map(Finding::message).toList();
        }
    }

    public static Ceteractl forMember(Member member) {
        return new Ceteractl(
                List.of("--endpoints=" + member.endpoint(), "--dial-timeout=20s", "--command-timeout=20s"));
    }

    public Ceteractl withFlags(String... flags) {
        var allFlags = new ArrayList<>(globalFlags);
        allFlags.addAll(List.of(flags));
        return new Ceteractl(allFlags);
    }

    public Result run(String arguments) {
        return run(Map.of(), globalFlags, arguments);
    }

    /// Returns the output of a command that must succeed.
    public String runOk(String arguments) {
        return assertSucceeded(run(arguments));
    }

    public static String runV2(Member member, String arguments) {
        var flags = List.of("--endpoints=" + member.endpoint(), "--timeout=20s", "--total-timeout=20s");
        return assertSucceeded(run(Map.of("ETCDCTL_API", "2"), flags, arguments));
    }

    private static String assertSucceeded(Result result) {
        assertThat(result.code()).as("%s", result).isZero();
        return result.out();
    }

    /// Runs the doctor, and checks that its status and exit code match its findings.
    public Report doctor(String arguments) {
        var result = run("cluster doctor -w json " + arguments);
        assertThat(result.err()).isEmpty();
        var json = JsonParser.parseString(result.out()).getAsJsonObject();
        var findings = new ArrayList<Finding>();
        for (var element : json.getAsJsonArray("findings")) {
            var finding = element.getAsJsonObject();
            findings.add(new Finding(
                    Severity.valueOf(finding.get("severity").getAsString().toUpperCase(Locale.ROOT)),
                    finding.get("check").getAsString(),
                    finding.get("member").getAsString(),
                    finding.get("message").getAsString(),
                    finding.get("remedy").getAsString()));
        }
        assertThat(json.get("status").getAsString() + " " + result.code())
                .isEqualTo(
                        switch (Severity.highest(findings)) {
                            case INFO -> "healthy 0";
                            case WARNING -> "warning 10";
                            case UNSAFE -> "unsafe 11";
                        });
        return new Report(findings);
    }

    /// Runs the doctor on the directories of stopped members, and checks that it changes none of their files.
    public static Report doctorOnDataDirs(String arguments, Member... members) throws IOException {
        var line = new StringBuilder(arguments);
        var before = new ArrayList<String>();
        for (var member : members) {
            line.append(" --data-dir ").append(member.dataDir());
            before.addAll(fingerprint(member.dataDir()));
        }
        var report = OFFLINE.doctor(line.toString());
        var after = new ArrayList<String>();
        for (var member : members) {
            after.addAll(fingerprint(member.dataDir()));
        }
        assertThat(after).isEqualTo(before);
        return report;
    }

    /// Any write changes the inode's time of change, even one of the same bytes.
    private static List<String> fingerprint(Path directory) throws IOException {
        var entries = new ArrayList<String>();
        try (var files = Files.walk(directory)) {
            for (var file : files.sorted().toList()) {
                entries.add(file + " " + Files.size(file) + " " + Files.getAttribute(file, "unix:ctime"));
            }
        }
        return entries;
    }

    public static Result run(Map<String, String> environment, List<String> flags, String arguments) {
        var out = new ByteArrayOutputStream();
        var err = new ByteArrayOutputStream();
        var terminal = new Terminal(
                InputStream.nullInputStream(),
                new PrintStream(out, false, UTF_8),
                new PrintStream(err, true, UTF_8),
                environment,
                Optional::empty,
                _ -> {},
                () -> 80,
                () -> false);
        var commandLine = new ArrayList<>(flags);
        commandLine.addAll(List.of(arguments.strip().split(" +", -1)));
        int code = new Ctl(terminal).run(commandLine);
        return new Result(code, out.toString(UTF_8), err.toString(UTF_8));
    }
}
