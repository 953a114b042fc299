package dev.cetera.apply;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.api.etcdserverpb.AlarmType;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;

/// The active alarms. Each is stored as a key, the encoded [AlarmMember], with an empty value.
///
/// Confined to the applier, except for [#list] and [#raised], which read one volatile list.
public final class Alarms {
    private static final Comparator<AlarmMember> ORDER = Comparator.comparingInt(AlarmMember::getAlarmValue)
            .thenComparing(AlarmMember::getMemberID, Long::compareUnsigned);

    private final TreeSet<AlarmMember> raised = new TreeSet<>(ORDER);
    private volatile List<AlarmMember> list = List.of();

    /// @throws InvalidProtocolBufferException if a stored key is not a valid alarm
    static Alarms restore(Collection<byte[]> keys) throws InvalidProtocolBufferException {
        var alarms = new Alarms();
        alarms.replaceBy(keys);
        return alarms;
    }

    /// Replaces the active alarms with the stored ones.
    ///
    /// @throws InvalidProtocolBufferException if a stored key is not a valid alarm; the alarms are then unchanged
    void replaceBy(Collection<byte[]> keys) throws InvalidProtocolBufferException {
        var stored = new ArrayList<AlarmMember>(keys.size());
        for (var key : keys) {
            stored.add(AlarmMember.parseFrom(key));
        }
        raised.clear();
        raised.addAll(stored);
        list = List.copyOf(raised);
    }

    public List<AlarmMember> list() {
        return list;
    }

    public boolean raised(AlarmType type) {
        // Called for every write. The list is almost always empty, so a loop is cheaper than a stream.
        for (var alarm : list) {
            if (alarm.getAlarm() == type) {
                return true;
            }
        }
        return false;
    }

    /// Activates an alarm. Returns false if it was already active.
    boolean raise(AlarmMember alarm) {
        boolean added = raised.add(alarm);
        list = List.copyOf(raised);
        return added;
    }

    /// Deactivates an alarm. Returns false if it was not active.
    boolean disarm(AlarmMember alarm) {
        boolean removed = raised.remove(alarm);
        list = List.copyOf(raised);
        return removed;
    }
}
