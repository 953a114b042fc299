package dev.cetera.lab.interop.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.lab.interop.CommandLines;
import dev.cetera.lab.interop.CommandLines.Line;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Runs `ceteractl` or Go's `etcdutl` without a server.
final class RestoreTool {
    private RestoreTool() {}

    static void run(String tool, Path directory, String arguments) throws Exception {
        if (tool.equals("ceteractl")) {
            Ceteractl.OFFLINE.runOk(arguments);
        } else {
            var etcdutl = List.of(ReferencePrograms.path("etcdctl-3.7", tool).toString());
            var result = new CommandLines("", directory).runProcess(etcdutl, Map.of(), Line.of(arguments));
            assertThat(result.code()).as(result.err()).isZero();
        }
    }
}
