package dev.cetera.lab.campaign;

import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.RawConnection;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Disks run full, and an operator gives them space again. Meanwhile a member may stop or refuse, whatever it
/// likes best; but what was acknowledged stays.
///
/// Confined to the round's thread.
final class DiskFaults {
    private static final Duration CALL = Duration.ofSeconds(3);

    private final FaultCluster faultCluster;
    private final Map<Member, SmallDisk> disks;

    /// @param disks of the members that have a small one
    DiskFaults(FaultCluster faultCluster, Map<Member, SmallDisk> disks) {
        this.faultCluster = faultCluster;
        this.disks = disks;
    }

    List<Fault> all() {
        return disks.isEmpty() ? List.of() : List.of(new Fault("disk full", 12, this::diskFull));
    }

    private void diskFull() throws IOException, InterruptedException {
        Member victim =
                new ArrayList<>(disks.keySet()).get(faultCluster.random().nextInt(disks.size()));
        SmallDisk disk = disks.get(victim);
        if (disk == null) {
            throw new IllegalStateException("no disk of " + victim.name());
        }
        faultCluster.note("the disk of " + victim.name() + " is full");
        faultCluster.excuse(victim);
        disk.fill();
        try {
            faultCluster.anyWhile(6000);
            if (faultCluster.random().nextBoolean()) {
                faultCluster.note("kill " + victim.name());
                faultCluster.kill(victim);
                // It may fail to start as well.
                faultCluster.revive(victim);
                faultCluster.anyWhile(4000);
            }
        } finally {
            disk.free();
        }
        boolean ended = !victim.alive();
        faultCluster.note("space again for " + victim.name() + (ended ? ", which has ended" : ""));
        // It may have been started since; and what it met may end it a moment later, too.
        faultCluster.excuse(victim);
        if (!ended && faultCluster.random().nextBoolean()) {
            faultCluster.stop(victim);
        }
        faultCluster.revive();
        disarm();
    }

    /// As an operator would, once there is space again. When nobody can be asked now, it is done once all has
    /// healed.
    private void disarm() {
        for (Member member : faultCluster.cluster().running()) {
            try {
                disarm(faultCluster.cluster().direct(member));
                return;
            } catch (StatusRuntimeException noAnswer) {
                faultCluster.note("alarms could not be seen to at " + member.name() + ": "
                        + noAnswer.getStatus().getCode());
            }
        }
    }

    /// Fails like a call does.
    static void disarm(RawConnection rawConnection) {
        var maintenance = MaintenanceGrpc.newBlockingStub(rawConnection.channel());
        var raised = maintenance
                .withDeadlineAfter(CALL)
                .alarm(AlarmRequest.newBuilder()
                        .setAction(AlarmRequest.AlarmAction.GET)
                        .build());
        for (AlarmMember alarm : raised.getAlarmsList()) {
            var _ = maintenance
                    .withDeadlineAfter(CALL)
                    .alarm(AlarmRequest.newBuilder()
                            .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                            .setMemberID(alarm.getMemberID())
                            .setAlarm(alarm.getAlarm())
                            .build());
        }
    }
}
