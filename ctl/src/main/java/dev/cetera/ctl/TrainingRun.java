package dev.cetera.ctl;

import dev.cetera.ctl.session.Terminal;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Runs typical commands so that the JVM can record what startup needs for its AOT cache. It uses the member at the
/// given address and writes to a scratch directory.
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
            "snapshot status snapshot.db -w table");
    private static final List<String> V2_COMMANDS = List.of("set key value", "ls -r", "rm key", "cluster-health");
    private static final String TXN = """
            value("key") = "value"

            put key other

            get key

            """;

    private TrainingRun() {}

    static void main(String[] arguments) {
        var endpoint = "--endpoints=" + arguments[0];
        for (var command : COMMANDS) {
            run("3", command + " " + endpoint);
        }
        for (var command : V2_COMMANDS) {
            run("2", endpoint + " --timeout=1m --total-timeout=1m " + command);
        }
        Main.main(new String[] {"get", "key", endpoint});
    }

    private static void run(String api, String line) {
        if (new Ctl(terminal(api)).run(List.of(line.split(" "))) != 0) {
            System.err.println("failed: " + line);
            Runtime.getRuntime().halt(1);
        }
    }

    private static Terminal terminal(String api) {
        InputStream typed = new java.io.ByteArrayInputStream(TXN.getBytes(StandardCharsets.UTF_8));
        return new Terminal(
                typed, System.out, System.err, Map.of("ETCDCTL_API", api), Optional::empty, _ -> {}, () -> 80);
    }
}
