package dev.cetera.lab.fuzz;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// The registry of all fuzz targets, by name.
final class Targets {
    /// Creates a target with its seed inputs.
    @FunctionalInterface
    interface Factory {
        FuzzTarget create() throws IOException;
    }

    private static final Map<String, Factory> ALL = new LinkedHashMap<>();

    static {
        ALL.put("wal", DiskTargets::wal);
        ALL.put("snap", DiskTargets::snapshots);
        ALL.put("v2-tree", DiskTargets::v2Store);
        ALL.put("bolt", StateTargets::bolt);
        ALL.put("database", StateTargets::database);
        ALL.put("received-database", StateTargets::receivedDatabase);
        ALL.put("backup-log", BackupTargets::segment);
        ALL.put("entries", EntryTargets::entries);
        ALL.put("message", MessageTargets::message);
        ALL.put("message-stream", MessageTargets::messageStream);
        ALL.put("append-stream", MessageTargets::appendStream);
        ALL.put("requests", RequestTargets::requests);
        ALL.put("client-http", HttpTargets::client);
        ALL.put("peer-http", HttpTargets::peer);
        ALL.put("gateway-json", GatewayTargets::json);
        ALL.put("v2-form", V2Targets::form);
        ALL.put("flags", FlagTargets::flags);
        ALL.put("config-file", FlagTargets::file);
        ALL.put("ctl-arguments", CtlTargets::arguments);
        ALL.put("ctl-txn", CtlTargets::txn);
        ALL.put("console-value", ConsoleTargets::value);
        ALL.put("console-kubernetes", ConsoleTargets::kubernetes);
        ALL.put("console-editor", ConsoleTargets::editor);
        ALL.put("console-import", ConsoleTargets::importFile);
        ALL.put("metrics", TextTargets::metrics);
        ALL.put("go-values", TextTargets::goValues);
        ALL.put("token", CredentialTargets::token);
        ALL.put("certificate", CredentialTargets::certificate);
        ALL.put("pem", CredentialTargets::pem);
        ALL.put("client-hello", CredentialTargets::clientHello);
    }

    private Targets() {}

    static List<String> names() {
        return List.copyOf(ALL.keySet());
    }

    /// Creates the target with the given name.
    ///
    /// @throws IllegalArgumentException if there is no such target
    static FuzzTarget named(String name) throws IOException {
        var factory = ALL.get(name);
        if (factory == null) {
            throw new IllegalArgumentException("no target '" + name + "', expected one of " + names());
        }
        return factory.create();
    }
}
