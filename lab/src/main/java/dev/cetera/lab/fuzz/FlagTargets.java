package dev.cetera.lab.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.config.CommandLine;
import dev.cetera.config.CommandLine.Outcome;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.regex.Pattern;

/// Fuzz targets for the command line, the environment and the configuration file, whose values are parsed by Go's
/// rules.
final class FlagTargets {
    private static final List<String> DICTIONARY = List.of(
            "1h30m",
            "-1ms",
            "1.5s",
            ".s",
            "9223372036854775807ns",
            "9223372036854775808ns",
            "99999999999999999999h",
            "0x_1",
            "0b",
            "1__0",
            "-0",
            "+9223372036854775807",
            "18446744073709551615",
            "true",
            "T",
            "http://[::1]:2379",
            "http://[::1%25lo]:2379",
            "https://:0",
            "unix://a:b",
            "http://h:99999",
            "http://h:-1,http://h:2",
            "a=http://h:1,b=http://h:2",
            "=,=",
            "\u0660",
            "İ",
            "%",
            "",
            ",");

    /// The flag and the variable that would make the `flags` target read an arbitrary file.
    private static final Pattern CONFIG_FILE = Pattern.compile("config-file|CONFIG_FILE");

    private FlagTargets() {}

    /// Returns a target whose input has one argument per line. Lines that start with `ETCD_` are environment variables.
    static FuzzTarget flags() {
        var firstSeed = """
                --name=m1
                --data-dir
                /d
                --listen-client-urls
                http://0.0.0.0:2379,http://[::1]:2379
                --advertise-client-urls=http://h:2379
                -debug
                ETCD_HEARTBEAT_INTERVAL=100
                --election-timeout=1000
                --grpc-keepalive-min-time=5s
                --quota-backend-bytes=-1""";
        var secondSeed = """
                --initial-cluster=m1=http://h:2380,m2=http://i:2380
                --name=m1
                --initial-advertise-peer-urls=http://h:2380
                --initial-cluster-state=existing
                --auto-compaction-retention=0
                --auto-compaction-mode=periodic
                --max-txn-ops=0x80
                --experimental-corrupt-check-time=1h2m3.5s
                --log-package-levels=etcdserver=DEBUG
                ETCD_SNAPSHOT_COUNT=10000
                ETCD_STRICT_RECONFIG_CHECK=f
                --metrics=extensive""";
        var seeds = List.of(firstSeed.getBytes(UTF_8), secondSeed.getBytes(UTF_8));
        return FuzzTarget.of("flags", seeds, Set.of(), input -> {
                    var arguments = new ArrayList<String>();
                    var environment = new HashMap<String, String>();
                    for (var line : new String(input, UTF_8).split("\n", -1)) {
                        if (CONFIG_FILE.matcher(line).find()) {
                            continue;
                        }
                        int separatorIndex = line.indexOf('=');
                        if (line.startsWith("ETCD_") && separatorIndex > 0) {
                            environment.put(line.substring(0, separatorIndex), line.substring(separatorIndex + 1));
                        } else {
                            arguments.add(line);
                        }
                    }
                    return label(CommandLine.read(arguments, environment));
                })
                .withMutations(FlagTargets::replaceWord, FlagTargets::replaceWord, FlagTargets::mutateLine);
    }

    /// Returns a target for a configuration file in YAML or JSON.
    static FuzzTarget file() {
        var yaml = """
                name: m1
                data-dir: /d
                listen-client-urls: http://0.0.0.0:2379,http://[::1]:2379
                advertise-client-urls: http://h:2379
                heartbeat-interval: 100
                election-timeout: 1000
                auto-compaction-mode: periodic
                auto-compaction-retention: "24h"
                grpc-keepalive-min-time: 5000000000
                client-transport-security:
                  client-cert-auth: true
                  cert-file: &c a.pem
                  key-file: *c
                cipher-suites: [TLS_A, TLS_B]
                debug: yes""";
        var json = """
                {"name": "m1", "initial-cluster": "m1=http://h:2380", "initial-advertise-peer-urls": "http://h:2380",
                 "snapshot-count": 1e4, "force-new-cluster": false, "peer-transport-security": {"auto-tls": true},
                 "quota-backend-bytes": -1, "proxy": "off", "log-output": null}""";
        return FuzzTarget.of("config-file", List.of(yaml.getBytes(UTF_8), json.getBytes(UTF_8)), Set.of(), input -> {
                    var file = Files.createTempFile("settings", ".yml");
                    try {
                        Files.write(file, input);
                        return label(CommandLine.read(List.of("--config-file", file.toString()), Map.of()));
                    } finally {
                        Files.delete(file);
                    }
                })
                .withMutations(FlagTargets::replaceWord, FlagTargets::mutateLine);
    }

    private static String label(Outcome outcome) {
        return switch (outcome) {
            case Outcome.Run run -> "run, notes " + Math.min(3, run.notes().size());
            case Outcome.Proxy proxy -> "proxy " + proxy.command();
            case Outcome.Check _ -> "check";
            case Outcome.Dev _ -> "dev";
            case Outcome.Print _ -> "print";
            case Outcome.UsageError(var message, var _) -> "unreadable " + messagePrefix(message);
            case Outcome.InvalidConfig(var message, var _, var _) -> "contradiction " + messagePrefix(message);
            case Outcome.Fatal(var _, var message, int _, var _) -> "fatal " + messagePrefix(message);
        };
    }

    private static String messagePrefix(String message) {
        return message.replaceAll("\".*|[^a-z ].*", "");
    }

    /// Replaces a value, or a part of one, with a dictionary word.
    private static byte[] replaceWord(byte[] input, Random random) {
        var lines = new ArrayList<>(List.of(new String(input, UTF_8).split("\n", -1)));
        int index = random.nextInt(lines.size());
        var parts = lines.get(index).split("(?<=[=,:.])", -1);
        parts[random.nextInt(parts.length)] = DICTIONARY.get(random.nextInt(DICTIONARY.size()));
        lines.set(index, String.join("", parts));
        return String.join("\n", lines).getBytes(UTF_8);
    }

    private static byte[] mutateLine(byte[] input, Random random) {
        var lines = new ArrayList<>(List.of(new String(input, UTF_8).split("\n", -1)));
        int index = random.nextInt(lines.size());
        switch (random.nextInt(3)) {
            case 0 -> lines.remove(index);
            case 1 -> lines.add(random.nextInt(lines.size() + 1), lines.get(index));
            default ->
                lines.set(
                        index,
                        "ETCD_" + lines.get(index).replaceFirst("^-+", "").replace('-', '_'));
        }
        return String.join("\n", lines).getBytes(UTF_8);
    }
}
