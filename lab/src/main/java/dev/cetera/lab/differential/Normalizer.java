package dev.cetera.lab.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.api.etcdserverpb.AlarmResponse;
import dev.cetera.api.etcdserverpb.AuthenticateResponse;
import dev.cetera.api.etcdserverpb.HashResponse;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.LeaseLeasesResponse;
import dev.cetera.api.etcdserverpb.LeaseStatus;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.SnapshotResponse;
import dev.cetera.api.etcdserverpb.StatusResponse;
import java.util.Comparator;
import java.util.List;

/// Removes from an outcome what also differs between two all-Go clusters: terms, sizes, random values, elapsed time
/// and the order of maps.
final class Normalizer {
    private Normalizer() {}

    static Outcome normalize(Message request, Outcome outcome) {
        if (outcome.failedWith("member ID already exist")) {
            // An ID is a hash of the URLs and the current second.
            return new Outcome(null, "FAILED_PRECONDITION: etcdserver: Peer URLs already exists");
        }
        return outcome.map(response -> Messages.rewrite(response, nested -> normalize(request, nested)));
    }

    private static Message normalize(Message request, Message message) {
        return switch (message) {
            case ResponseHeader header ->
                header.toBuilder()
                        .setClusterId(oneIfNonZero(header.getClusterId()))
                        .setRaftTerm(oneIfNonZero(header.getRaftTerm()))
                        .build();
            // A member knows the name of an unstarted initial member only until it recovers from a snapshot.
            case Member member
            when member.getClientURLsCount() == 0 ->
                member.toBuilder().clearName().build();
            case AuthenticateResponse login -> login.toBuilder().clearToken().build();
            case HashResponse hash -> hash.toBuilder().clearHash().build();
            case SnapshotResponse snapshot ->
                snapshot.toBuilder().clearBlob().clearRemainingBytes().build();
            case StatusResponse status -> normalize(status);
            case LeaseGrantResponse grant
            when request instanceof LeaseGrantRequest grantRequest && grantRequest.getID() == 0 ->
                grant.toBuilder().setID(oneIfNonZero(grant.getID())).build();
            case LeaseTimeToLiveResponse lease ->
                lease.toBuilder()
                        .setTTL(Math.min(lease.getTTL(), 1))
                        .clearKeys()
                        .addAllKeys(sorted(lease.getKeysList(), ByteString.unsignedLexicographicalComparator()))
                        .build();
            case LeaseLeasesResponse leases ->
                leases.toBuilder()
                        .clearLeases()
                        .addAllLeases(sorted(leases.getLeasesList(), Comparator.comparingLong(LeaseStatus::getID)))
                        .build();
            case AlarmResponse alarms ->
                alarms.toBuilder()
                        .clearAlarms()
                        .addAllAlarms(sorted(
                                alarms.getAlarmsList(),
                                Comparator.comparingLong(AlarmMember::getMemberID)
                                        .thenComparingInt(AlarmMember::getAlarmValue)))
                        .build();
            default -> withSortedMembers(message);
        };
    }

    private static StatusResponse normalize(StatusResponse status) {
        return status.toBuilder()
                .setVersion(status.getVersion().replaceFirst("\\.\\d+$", ""))
                .setDbSize(oneIfNonZero(status.getDbSize()))
                .setDbSizeInUse(oneIfNonZero(status.getDbSizeInUse()))
                .setRaftIndex(oneIfNonZero(status.getRaftIndex()))
                .setRaftAppliedIndex(oneIfNonZero(status.getRaftAppliedIndex()))
                .setRaftTerm(oneIfNonZero(status.getRaftTerm()))
                .setLeader(oneIfNonZero(status.getLeader()))
                .clearErrors()
                .addAllErrors(status.getErrorsList().stream()
                        .map(error -> error.replaceAll("memberID:\\s*\\d+|\\s", ""))
                        .sorted()
                        .toList())
                // Background tasks update these some seconds after the cluster version.
                .clearStorageVersion()
                .clearDowngradeInfo()
                .build();
    }

    private static Message withSortedMembers(Message message) {
        var field = message.getDescriptorForType().findFieldByName("members");
        if (field == null) {
            return message;
        }
        var members = ((List<?>) message.getField(field))
                .stream().map(Member.class::cast).toList();
        return message.toBuilder()
                .setField(field, sorted(members, Comparator.comparingLong(Member::getID)))
                .build();
    }

    private static long oneIfNonZero(long value) {
        return value == 0 ? 0 : 1;
    }

    private static <T> List<T> sorted(List<T> list, Comparator<? super T> order) {
        return list.stream().sorted(order).toList();
    }
}
