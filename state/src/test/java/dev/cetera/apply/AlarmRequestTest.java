package dev.cetera.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmRequest.AlarmAction;
import dev.cetera.api.etcdserverpb.AlarmResponse;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.auth.CredentialProviders;
import dev.cetera.cluster.Members;
import dev.cetera.disk.FakeDisk;
import dev.cetera.mvcc.Outcome;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.schema.Backend;
import dev.cetera.v2.V2Store;
import dev.cetera.version.Version;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests alarm requests. No request may stop the member, which would replay the same entry at its next start.
class AlarmRequestTest {
    private static final Path DB = Path.of("/db");

    private final FakeDisk disk = new FakeDisk(1);
    private Backend backend = Backend.open(disk, DB);
    private StateMachine machine = openMachine();
    private long index;

    AlarmRequestTest() throws IOException {}

    @Test
    void alarmSurvivesRestartUntilDisarmed() throws IOException {
        assertThat(applyAlarm(AlarmAction.ACTIVATE, 1, 7)).containsExactly(alarm(1, 7));
        assertThat(applyAlarm(AlarmAction.ACTIVATE, 1, 7)).containsExactly(alarm(1, 7));
        reopen();
        assertThat(machine.alarms().isActive(AlarmType.NOSPACE)).isTrue();
        assertThat(applyAlarm(AlarmAction.DEACTIVATE, 1, 7)).containsExactly(alarm(1, 7));
        assertThat(applyAlarm(AlarmAction.DEACTIVATE, 1, 7)).isEmpty();
        reopen();
        assertThat(machine.alarms().list()).isEmpty();
    }

    @Test
    void unknownAlarmTypeIsPreserved() throws IOException {
        assertThat(applyAlarm(AlarmAction.ACTIVATE, 9, 7)).containsExactly(alarm(9, 7));
        reopen();
        assertThat(applyAlarm(AlarmAction.GET, 0, 0)).containsExactly(alarm(9, 7));
        assertThat(applyAlarm(AlarmAction.GET, 9, 0)).containsExactly(alarm(9, 7));
        assertThat(applyAlarm(AlarmAction.GET, 8, 0)).isEmpty();
        assertThat(applyAlarm(AlarmAction.DEACTIVATE, 9, 7)).containsExactly(alarm(9, 7));
    }

    @Test
    void alarmNoneWithMemberIdZeroIsIgnored() throws IOException {
        assertThat(applyAlarm(AlarmAction.ACTIVATE, 0, 0)).isEmpty();
        reopen();
        assertThat(machine.alarms().list()).isEmpty();
    }

    @Test
    void unknownAlarmActionIsIgnored() throws IOException {
        var request = AlarmRequest.newBuilder().setActionValue(9).setAlarm(AlarmType.NOSPACE);
        assertThat(apply(request)).isEmpty();
        assertThat(machine.alarms().list()).isEmpty();
    }

    private List<AlarmMember> applyAlarm(AlarmAction action, int type, long member) throws IOException {
        return apply(
                AlarmRequest.newBuilder().setAction(action).setAlarmValue(type).setMemberID(member));
    }

    private List<AlarmMember> apply(AlarmRequest.Builder request) throws IOException {
        index++;
        var entry = InternalRaftRequest.newBuilder().setID(index).setAlarm(request);
        var result = machine.apply(
                new Entry(1, index, EntryType.NORMAL, entry.build().toByteArray()), 0, 0);
        assertThat(result).isInstanceOf(ApplyResult.Request.class);
        var outcome = ((ApplyResult.Request) result).outcome();
        assertThat(outcome).isInstanceOf(Outcome.Success.class);
        return ((AlarmResponse) ((Outcome.Success<?>) outcome).value()).getAlarmsList();
    }

    private void reopen() throws IOException {
        backend.commit();
        backend.close();
        backend = Backend.open(disk, DB);
        machine = openMachine();
    }

    private StateMachine openMachine() throws IOException {
        var v2Store = new V2Store();
        var release = new Version(3, 3, 27);
        return StateMachine.open(
                        backend,
                        v2Store,
                        new Members(v2Store),
                        1,
                        Long.MAX_VALUE,
                        release,
                        CredentialProviders.withoutTokens(),
                        _ -> {})
                .machine();
    }

    private static AlarmMember alarm(int type, long member) {
        return AlarmMember.newBuilder().setAlarmValue(type).setMemberID(member).build();
    }
}
