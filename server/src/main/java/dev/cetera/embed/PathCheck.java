package dev.cetera.embed;

import dev.cetera.config.Config;
import dev.cetera.config.MemberSetting;
import dev.cetera.paths.NewPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Applies [NewPaths] to a member's paths, before any of them is created. Not part of the embedding API. Stateless.
public final class PathCheck {
    private PathCheck() {}

    public static void run(Config config) throws IOException {
        var dataDir = Path.of(config.dataDir());
        boolean isNamed = config.settings().isSet(MemberSetting.DATA_DIR);
        NewPaths.check(isNamed ? "--data-dir" : "the data directory, which is named after --name,", dataDir);
        var walDir = config.walDir();
        // While autopilot repairs a member, its WAL directory is empty.
        if (walDir != null && !Files.isDirectory(dataDir.resolve("damaged"))) {
            NewPaths.check("--wal-dir", Path.of(walDir));
        }
        NewPaths.check("--audit-log-path", Path.of(config.settings().get(MemberSetting.AUDIT_LOG_PATH)));
    }
}
