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
/// Confined to the applier, except for [#list] and [#isActive], which read one volatile list.
public final class Alarms {
    private static final Comparator<AlarmMember> ORDER = Comparator.comparingInt(AlarmMember::getAlarmValue)
            .thenComparing(AlarmMember::getMemberID, Long::compareUnsigned);

    private final TreeSet<AlarmMember> activeAlarms = new TreeSet<>(ORDER);
    private volatile List<AlarmMember> list = List.of();

    /// @throws InvalidProtocolBufferException if a stored key is not a valid alarm
    static Alarms restore(Collection<byte[]> keys) throws InvalidProtocolBufferException {
        var alarms = new Alarms();
        alarms.replaceAll(keys);
        return alarms;
    }

    /// Replaces the active alarms with the stored ones.
    ///
    /// @throws InvalidProtocolBufferException if a stored key is not a valid alarm; the alarms are then unchanged
    void replaceAll(Collection<byte[]> keys) throws InvalidProtocolBufferException {
        var stored = new ArrayList<AlarmMember>(keys.size());
        for (var key : keys) {
            stored.add(AlarmMember.parseFrom(key));
        }
        activeAlarms.clear();
        activeAlarms.addAll(stored);
        list = List.copyOf(activeAlarms);
    }

    public List<AlarmMember> list() {
        return list;
    }

    public boolean isActive(AlarmType type) {
        // Called for every write. The list is almost always empty, so a loop is cheaper than a stream.
        for (var alarm : list) {
            if (alarm.getAlarm() == type) {
                return true;
            }
        }
        return false;
    }

    /// Activates an alarm. Returns false if it was already active.
    boolean activate(AlarmMember alarm) {
        boolean added = activeAlarms.add(alarm);
        list = List.copyOf(activeAlarms);
        return added;
    }

    /// Deactivates an alarm. Returns false if it was not active.
    boolean deactivate(AlarmMember alarm) {
        boolean removed = activeAlarms.remove(alarm);
        list = List.copyOf(activeAlarms);
        return removed;
    }
}
