package dev.cetera.lab.campaign;

import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmRequest.AlarmAction;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.RawConnection;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Faults that fill a member's disk and later free the space. While the disk is full the member may exit or reject
/// requests, but it must not lose acknowledged writes.
///
/// Confined to the round's thread.
final class DiskFaults {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(3);

    private final FaultCluster faultCluster;
    private final Map<Member, SmallDisk> disks;

    /// Creates the faults for the members that have a small disk in `disks`.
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
            throw new IllegalStateException("no small disk for " + victim.name());
        }
        faultCluster.logEvent("the disk of " + victim.name() + " is full");
        faultCluster.allowExit(victim);
        disk.fill();
        try {
            faultCluster.sleepUpTo(6000);
            if (faultCluster.random().nextBoolean()) {
                faultCluster.logEvent("kill " + victim.name());
                faultCluster.kill(victim);
                // The restart may fail too, since the disk is still full.
                faultCluster.restartIfDown(victim);
                faultCluster.sleepUpTo(4000);
            }
        } finally {
            disk.free();
        }
        boolean hasExited = !victim.isAlive();
        faultCluster.logEvent("freed disk space of " + victim.name() + (hasExited ? ", which has exited" : ""));
        // Allow an exit again: a restart clears the allowance, and the disk error may still stop the member shortly.
        faultCluster.allowExit(victim);
        if (!hasExited && faultCluster.random().nextBoolean()) {
            faultCluster.stop(victim);
        }
        faultCluster.restartIfDown();
        disarm();
    }

    /// Disarms all alarms, as an operator would after freeing space. If no member responds, the round disarms them
    /// during recovery.
    private void disarm() {
        for (Member member : faultCluster.cluster().running()) {
            try {
                disarm(faultCluster.cluster().connection(member));
                return;
            } catch (StatusRuntimeException e) {
                faultCluster.logEvent("cannot disarm alarms through " + member.name() + ": "
                        + e.getStatus().getCode());
            }
        }
    }

    /// Disarms all alarms through the given connection.
    ///
    /// @throws StatusRuntimeException if a call fails
    static void disarm(RawConnection rawConnection) {
        var maintenance = MaintenanceGrpc.newBlockingStub(rawConnection.channel());
        var alarms = maintenance
                .withDeadlineAfter(CALL_TIMEOUT)
                .alarm(AlarmRequest.newBuilder().setAction(AlarmAction.GET).build());
        for (AlarmMember alarm : alarms.getAlarmsList()) {
            var _ = maintenance
                    .withDeadlineAfter(CALL_TIMEOUT)
                    .alarm(AlarmRequest.newBuilder()
                            .setAction(AlarmAction.DEACTIVATE)
                            .setMemberID(alarm.getMemberID())
                            .setAlarm(alarm.getAlarm())
                            .build());
        }
    }
}
