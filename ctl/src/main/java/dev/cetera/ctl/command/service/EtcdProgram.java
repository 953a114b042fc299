package dev.cetera.ctl.command.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.ctl.session.CommandException;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// The etcd that a unit runs without the drop-in. Immutable.
record EtcdProgram(Path path, Version release) {
    private static final Pattern VERSION_LINE = Pattern.compile("(?m)^etcd Version: (\\S+)");
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    /// Runs a program with `--version`.
    ///
    /// @throws CommandException if it is not etcd
    static EtcdProgram at(Path path) throws CommandException, InterruptedException {
        String output;
        try {
            output = run(path, "--version");
        } catch (IOException e) {
            throw Move.refusal("cannot run etcd's program " + path + " (" + e.getMessage() + "); install etcd there");
        }
        var line = VERSION_LINE.matcher(output);
        var release = line.find() && !output.contains("Cetera Version:") ? Version.parse(line.group(1)) : null;
        if (release == null) {
            throw Move.refusal(path + " is not etcd's program, according to its --version");
        }
        return new EtcdProgram(path, release);
    }

    /// Returns whether the program has a flag of text or a boolean one, and so reads its variable.
    boolean knowsFlag(String name) throws IOException, InterruptedException {
        return answer(run(path, "--" + name + "=false", "--version"), "etcd Version: ", "not defined: -" + name);
    }

    /// Returns whether the program reads a key, or a `section.key`, of a configuration file. It gets a file in
    /// which the key has the wrong type. If it ignores the key, it ends on an invalid cluster state.
    boolean knowsKey(String key) throws IOException, InterruptedException {
        var file = Files.createTempFile("cetera-key-", ".yml");
        try {
            var probe = key.replace(".", ":\n  ") + ": {}\n";
            Files.writeString(file, "data-dir: /dev/null/none\ninitial-cluster-state: none\n" + probe);
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
            return answer(run(path, "--config-file", file.toString()), "cannot unmarshal", "unexpected clusterState");
        } finally {
            Files.delete(file);
        }
    }

    private boolean answer(String output, String yes, String no) throws IOException {
        if (!output.contains(yes) && !output.contains(no)) {
            throw new IOException("cannot tell which settings " + path + " knows. To go back without that check,"
                    + " see 'Move back by hand' in docs/moving.md. It printed: "
                    + output.lines().reduce("", (_, last) -> last));
        }
        return !output.contains(no);
    }

    private static String run(Path path, String... arguments) throws IOException, InterruptedException {
        var command = new ArrayList<String>();
        var owner = Files.readAttributes(path, "unix:uid,gid");
        if (!Integer.valueOf(0).equals(owner.get("uid"))) {
            // Its owner can replace it, so it must not run as root.
            command.addAll(List.of("chroot", "--userspec=+" + owner.get("uid") + ":+" + owner.get("gid"), "/"));
        }
        command.add(path.toString());
        command.addAll(List.of(arguments));
        var builder = new ProcessBuilder(command).redirectErrorStream(true).redirectInput(new File("/dev/null"));
        builder.environment().clear();
        if ("aarch64".equals(System.getProperty("os.arch"))) {
            builder.environment().put("ETCD_UNSUPPORTED_ARCH", "arm64"); // before 3.5, etcd exits without it
        }
        var process = builder.start();
        if (!process.waitFor(TIMEOUT)) {
            process.destroyForcibly();
            throw new IOException(String.join(" ", arguments) + " has not ended");
        }
        return new String(process.getInputStream().readAllBytes(), UTF_8);
    }

    /// Returns whether a cluster whose members all run this program gets a later version than it has.
    boolean raises(Version cluster) {
        return VersionPolicy.isDecided(cluster)
                && VersionPolicy.isUpgrade(cluster.withoutPatch(), release.withoutPatch());
    }

    /// Returns the objection if this program would skip a release, which etcd does not support.
    Optional<String> whyTooLate(Version cluster) {
        return raises(cluster) && raises(VersionPolicy.nextMinor(cluster))
                ? Optional.of("etcd's release " + release + " skips a release after the cluster version "
                        + cluster.shortText() + "; install etcd " + cluster.shortText() + " at " + path)
                : Optional.empty();
    }

    @Override
    public String toString() {
        return path + ", release " + release;
    }
}
