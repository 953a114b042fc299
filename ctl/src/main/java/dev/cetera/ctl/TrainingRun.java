package dev.cetera.ctl;

import dev.cetera.ctl.session.Terminal;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Runs typical commands so that the JVM can record what startup needs for its AOT cache. The JVM loads every class of
/// the cache at each start, so a rare command with many classes of its own does not belong here.
final class TrainingRun {
    private static final List<String> COMMANDS = List.of(
            "version",
            "get --help",
            "put key value",
            "get key -w simple",
            "get key -w json",
            "get key -w fields",
            "get key -w protobuf",
            "get k --prefix --keys-only",
            "txn",
            "del key",
            "lease grant 60",
            "lease list",
            "member list",
            "member list -w table",
            "endpoint health",
            "endpoint status -w table",
            "user list",
            "role list",
            "alarm list",
            "snapshot save snapshot.db",
            "lock name true",
            "user add root:secret",
            "user grant-role root root",
            "auth enable",
            "auth disable --user root:secret");
    private static final List<String> FAILING_COMMANDS = List.of("user get nobody", "watch key --rev 1 -- false");
    private static final List<String> V2_COMMANDS = List.of("set key value", "ls -r", "rm key", "cluster-health");
    private static final String TXN = """
            value("key") = "value"

            put key other

            get key

            """;

    private TrainingRun() {}

    /// Runs the training commands.
    ///
    /// @param arguments the certificate directory, and a member's addresses without and with mutual TLS
    static void main(String[] arguments) {
        var endpoint = "--endpoints=" + arguments[1];
        for (var command : COMMANDS) {
            run("3", 0, splitArguments(endpoint + " --dial-timeout=1m --command-timeout=1m " + command));
        }
        for (var command : FAILING_COMMANDS) {
            run("3", 1, splitArguments(endpoint + " " + command));
        }
        for (var command : V2_COMMANDS) {
            run("2", 0, splitArguments(endpoint + " --timeout=1m --total-timeout=1m " + command));
        }
        var directory = Path.of(arguments[0]);
        for (var keyType : List.of("rsa", "ec")) {
            var line = splitArguments("get key --command-timeout=1m --endpoints=https://" + arguments[2]);
            line.add("--cacert=" + directory.resolve("ca.pem"));
            line.add("--cert=" + directory.resolve(keyType + ".pem"));
            line.add("--key=" + directory.resolve(keyType + "-key.pem"));
            run("3", 0, line);
        }
        Main.main(new String[] {"get", "key", endpoint});
    }

    private static List<String> splitArguments(String line) {
        return new ArrayList<>(List.of(line.split(" ")));
    }

    private static void run(String api, int expectedCode, List<String> line) {
        if (new Ctl(terminal(api)).run(line) != expectedCode) {
            System.err.println("failed: " + line);
            Runtime.getRuntime().halt(1);
        }
    }

    private static Terminal terminal(String api) {
        InputStream stdin = new java.io.ByteArrayInputStream(TXN.getBytes(StandardCharsets.UTF_8));
        return new Terminal(
                stdin, System.out, System.err, Map.of("ETCDCTL_API", api), Optional::empty, _ -> {}, () -> 80);
    }
}
