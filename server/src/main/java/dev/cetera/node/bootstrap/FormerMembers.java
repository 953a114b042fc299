package dev.cetera.node.bootstrap;

import com.google.gson.JsonObject;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFullException;
import dev.cetera.logs.Log;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;

/// The members that a recovery or `--force-new-cluster` has removed, as stored in `member/former-members`. One that
/// calls has run with its old data, and may have accepted writes in a second cluster. Thread-safe.
public final class FormerMembers {
    private static final String FILE = "former-members";

    /// For how long a call is reported. It exceeds the kubelet's longest pause between restarts.
    private static final long REPORT_NANOS = TimeUnit.MINUTES.toNanos(10);

    private final Set<String> ids;
    private final Map<Long, Long> lastCallNanos = new ConcurrentSkipListMap<>();

    public FormerMembers(Disk disk, Path memberDir) throws IOException {
        ids = new JsonFile(disk, memberDir, FILE).read(json -> Set.copyOf(json.keySet()), Set.of());
    }

    static void add(Disk disk, Path memberDir, List<Member> members) throws IOException {
        var file = new JsonFile(disk, memberDir, FILE);
        var names = file.read(json -> json, new JsonObject());
        members.forEach(member -> names.addProperty(MemberId.text(member.id()), member.name()));
        try {
            file.write(names);
        } catch (DiskFullException _) {
            // The file only serves reports, so the recovery goes on.
        }
    }

    /// Records a call of any removed member.
    public void onCall(long id, long nowNanos) {
        if (ids.contains(MemberId.text(id)) && onSplit(id, nowNanos)) {
            Log.of("etcdserver")
                    .error("former member " + MemberId.text(id) + " has called, and was notified of its removal."
                            + " It may have accepted writes that this cluster lacks");
        }
    }

    /// Records a call from a second cluster, and returns whether it is not reported yet.
    public boolean onSplit(long id, long nowNanos) {
        return lastCallNanos.put(id, nowNanos) == null;
    }

    public List<Long> recentCallers(long nowNanos) {
        lastCallNanos.values().removeIf(nanos -> nowNanos - nanos > REPORT_NANOS);
        return List.copyOf(lastCallNanos.keySet());
    }
}
