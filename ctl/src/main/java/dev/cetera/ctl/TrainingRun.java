package dev.cetera.ctl;

import dev.cetera.ctl.session.Terminal;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Runs typical commands so that the JVM can record what startup needs for an AOT cache. The JVM loads every class of
/// the cache at each start, so the frequent commands have a small cache of their own, and a rare command with many
/// classes is in neither.
final class TrainingRun {
    /// The commands for which `bin/jvm.sh` selects the small cache. The last ones log in with a password.
    private static final List<String> FREQUENT_COMMANDS = List.of(
            "version",
            "put key value",
            "get k --prefix --keys-only",
            "del other",
            "member list",
            "endpoint status",
            "endpoint health",
            "user add root:secret",
            "user grant-role root root",
            "auth enable",
            "endpoint health --user root:secret",
            "auth disable --user root:secret",
            "user delete root");

    private static final List<String> COMMANDS = List.of(
            "get --help",
            "get key -w json",
            "get key -w fields",
            "get key -w protobuf",
            "txn",
            "lease grant 60",
            "lease list",
            "member list -w table",
            "endpoint status -w table",
            "user list",
            "role list",
            "alarm list",
            "snapshot save snapshot.db",
            "snapshot status snapshot.db",
            "lock name true");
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
    /// @param arguments the name of the cache, the certificate directory, and a member's addresses
    ///     without and with mutual TLS
    static void main(String[] arguments) {
        var directory = Path.of(arguments[1]);
        var endpoint = "--endpoints=" + arguments[2];
        for (var keyType : List.of("rsa", "ec")) {
            var line = splitArguments("--command-timeout 1m endpoint health --endpoints=https://" + arguments[3]);
            line.add("--cacert=" + directory.resolve("ca.pem"));
            line.add("--cert=" + directory.resolve(keyType + ".pem"));
            line.add("--key=" + directory.resolve(keyType + "-key.pem"));
            run("3", 0, line);
        }
        var v3Flags = endpoint + " --dial-timeout=1m --command-timeout=1m ";
        runAll("3", 0, v3Flags, FREQUENT_COMMANDS);
        if (arguments[0].equals("ctl")) {
            runAll("3", 0, v3Flags, COMMANDS);
            runAll("3", 1, endpoint + " ", FAILING_COMMANDS);
            runAll("2", 0, endpoint + " --timeout=1m --total-timeout=1m ", V2_COMMANDS);
        }
        Main.main(new String[] {"get", "key", endpoint});
    }

    private static void runAll(String api, int expectedCode, String flags, List<String> commands) {
        for (var command : commands) {
            run(api, expectedCode, splitArguments(flags + command));
        }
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
                stdin,
                System.out,
                System.err,
                Map.of("ETCDCTL_API", api),
                Optional::empty,
                _ -> {},
                () -> 80,
                () -> false);
    }
}
