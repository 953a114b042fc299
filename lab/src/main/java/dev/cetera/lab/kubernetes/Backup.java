package dev.cetera.lab.kubernetes;

import com.google.gson.JsonElement;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Processes;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.Await;
import java.io.IOException;
import java.nio.file.Path;

/// The continuous backup of a [Store]. Confined to the campaign's thread.
record Backup(Tools tools, Store store) {
    void startRecorder(Processes processes) throws IOException {
        processes.start("recorder", store.ceteractl().withFlags("backup", "run", "--to=" + directory()));
    }

    private Path directory() {
        return tools.directory().resolve("backup");
    }

    private Program command(String name) {
        return tools.installed("ceteractl").withFlags("backup", name, "--from=" + directory());
    }

    /// Checks that the backup has no gap, and that etcd serves the store's current keys from a restored directory.
    ///
    /// @return the number of keys
    int check() throws IOException, InterruptedException {
        var live = allKeys(store.etcdctl(store.cluster().member(0)), 0);
        long revision = Tools.field(live, "header.revision").getAsLong();
        Await.await(
                "the backup's first chain reaches revision " + revision,
                Cluster.WAIT_TIMEOUT,
                () -> Tools.field(tools.json(command("list")), "0.lastRevision").getAsLong() >= revision);
        tools.run(command("verify"));
        try (var restored = Member.create(tools.directory(), "restored")) {
            tools.run(
                    command("restore"),
                    "--to-revision=" + revision,
                    "--bump-revision=0",
                    "--name=" + restored.name(),
                    "--data-dir=" + restored.dataDir(),
                    "--initial-cluster=" + restored.name() + "=" + restored.peerUrl(),
                    "--initial-advertise-peer-urls=" + restored.peerUrl());
            restored.start(Program.etcd("3.7"));
            var keys = Tools.field(
                    allKeys(Tools.etcdctl().withFlags("--endpoints=" + restored.endpoint()), revision), "kvs");
            // As text, because Gson compares large numbers, such as lease IDs, inexactly.
            if (!keys.toString().equals(Tools.field(live, "kvs").toString())) {
                throw new AssertionError("the backup restores other keys than the store had at revision " + revision);
            }
            return keys.getAsJsonArray().size();
        }
    }

    private JsonElement allKeys(Program etcdctl, long revision) throws IOException, InterruptedException {
        return tools.json(etcdctl, "get", "", "--prefix", "--rev=" + revision);
    }
}
