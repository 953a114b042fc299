package dev.cetera.ctl.snapshot;

import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.BoltOptions;
import dev.cetera.bolt.ReadTx;
import dev.cetera.disk.Disk;
import dev.cetera.schema.Bucket;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// Reads and clears the alarms that a snapshot brings from its cluster. Stateless.
public final class SnapshotAlarms {
    private SnapshotAlarms() {}

    public static List<AlarmMember> read(ReadTx tx) throws IOException {
        var alarms = new ArrayList<AlarmMember>();
        var bucket = tx.bucket(Bucket.ALARM.bytes());
        if (bucket != null) {
            var cursor = bucket.cursor();
            for (boolean found = cursor.first(); found; found = cursor.next()) {
                alarms.add(AlarmMember.parseFrom(cursor.key()));
            }
        }
        return alarms;
    }

    /// Deletes the NOSPACE alarms of a backend. A member that still lacks space raises its own.
    public static void clearNoSpace(Disk disk, Path backend) throws IOException {
        try (var bolt = Bolt.open(disk, backend, BoltOptions.DEFAULTS);
                var tx = bolt.write()) {
            var bucket = Objects.requireNonNull(tx.bucket(Bucket.ALARM.bytes()));
            var keys = new ArrayList<byte[]>();
            var cursor = bucket.cursor();
            for (boolean found = cursor.first(); found; found = cursor.next()) {
                if (AlarmMember.parseFrom(cursor.key()).getAlarm() == AlarmType.NOSPACE) {
                    keys.add(cursor.key());
                }
            }
            for (var key : keys) {
                bucket.delete(key);
            }
            tx.commit();
        }
    }
}
