package dev.cetera.ctl.command.service;

import dev.cetera.ctl.health.ClusterHealth;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.systemd.MemberProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/// Refuses to restart a member whose unit has kept `--force-new-cluster` after a recovery. The restart would remove
/// all other members. Stateless.
final class ForceNewClusterCheck {
    private static final String TRUE = "(?i:1|t|true)";
    private static final Pattern FLAG = Pattern.compile("--?force-new-cluster(=" + TRUE + ")?");
    private static final Pattern KEY =
            Pattern.compile("(?m)^[^#\\n]*force-new-cluster[\"']?\\s*:\\s*(?i:true|yes|y|on)\\b");
    private static final String REMEDY =
            " --force-new-cluster, so its next start may remove the other members. Remove that setting, and ";

    private ForceNewClusterCheck() {}

    /// Examines the settings of etcd's process, and the present contents of its configuration file.
    static void ofEtcd(MemberProcess process, ClusterHealth health) throws CommandException, IOException {
        var launch = process.launch();
        if (health.members().size() != 1 && isSet(launch.arguments(), launch.variables(), process::resolve)) {
            throw Move.refusal("etcd runs with" + REMEDY + "restart the unit");
        }
    }

    /// Examines the file in which Cetera records the flag. Unlike Cetera, etcd obeys it at every start.
    static void ofCetera(MemberFiles files, ClusterHealth health) throws CommandException {
        var marker = files.directory().path().resolve("member/forced-new-cluster");
        if (health.members().size() != 1 && Files.exists(marker)) {
            throw Move.refusal("the member last started with" + REMEDY + "then restart the unit or delete " + marker);
        }
    }

    /// Returns whether a process has the setting.
    ///
    /// @param resolver converts a path of the process to one of the host
    static boolean isSet(List<String> arguments, Map<String, String> variables, UnaryOperator<Path> resolver)
            throws IOException {
        var file = new MemberSettings(arguments, variables, resolver).configFile();
        if (file.isPresent()) {
            return KEY.matcher(file.get()).find();
        }
        return arguments.stream().anyMatch(FLAG.asMatchPredicate())
                || variables.getOrDefault("ETCD_FORCE_NEW_CLUSTER", "").matches(TRUE);
    }
}
