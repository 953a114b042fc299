package dev.cetera.lab.workload;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.lab.history.Outcome;
import io.grpc.Status;
import java.io.IOException;
import java.net.ConnectException;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("release")
class ErrorClassifierTest {
    private static final Message PUT = PutRequest.getDefaultInstance();

    private static void assertUnknown(Message request, Status status) {
        assertThat(ErrorClassifier.of(request, status)).isInstanceOf(Outcome.Unknown.class);
    }

    private static void assertRefused(Message request, Refusal error) {
        assertThat(ErrorClassifier.of(request, error.status()))
                .isEqualTo(new Outcome.Rejected(error.code(), error.text()));
    }

    @Test
    void timeoutsAndLeaderChangesHaveAnUnknownOutcome() {
        for (var error : List.of(
                Refusal.TIMED_OUT,
                Refusal.TIMED_OUT_LEADER_FAILED,
                Refusal.TIMED_OUT_CONNECTION_LOST,
                Refusal.TIMED_OUT_TRANSFER,
                Refusal.LEADER_CHANGED,
                Refusal.STOPPED)) {
            assertUnknown(PUT, error.status());
        }
    }

    @Test
    void transportErrorsHaveAnUnknownOutcome() {
        assertUnknown(PUT, Status.UNAVAILABLE);
        assertUnknown(PUT, Status.UNAVAILABLE.withDescription("io exception"));
        assertUnknown(PUT, Status.CANCELLED.withDescription("context canceled"));
        assertUnknown(PUT, Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded"));
        assertUnknown(
                PUT, Status.RESOURCE_EXHAUSTED.withDescription("grpc: received message larger than max (3 vs. 2)"));
    }

    @Test
    void connectFailureMeansTheRequestWasNeverSent() {
        var status = Status.UNAVAILABLE.withDescription("io exception");
        assertUnknown(PUT, status.withCause(new IOException("Connection reset by peer")));
        assertThat(ErrorClassifier.of(PUT, status.withCause(new ConnectException("Connection refused"))))
                .isEqualTo(new Outcome.Rejected(Status.Code.UNAVAILABLE, "never sent: Connection refused"));
    }

    @Test
    void unrecognizedErrorTextHasAnUnknownOutcome() {
        assertUnknown(PUT, Status.INVALID_ARGUMENT.withDescription("etcdserver: key not found, or so"));
        assertUnknown(PUT, Status.NOT_FOUND);
    }

    @Test
    void errorsThatRuleOutAnEffectAreClassifiedAsRefused() {
        assertRefused(PUT, Refusal.LEASE_NOT_FOUND);
        assertRefused(PUT, Refusal.KEY_NOT_FOUND);
        assertRefused(PUT, Refusal.TOO_MANY_REQUESTS);
        assertRefused(PUT, Refusal.NO_LEADER);
        assertRefused(PUT, Refusal.CORRUPT);
        assertRefused(TxnRequest.getDefaultInstance(), Refusal.COMPACTED);
        assertRefused(TxnRequest.getDefaultInstance(), Refusal.FUTURE_REVISION);
        assertRefused(CompactionRequest.getDefaultInstance(), Refusal.COMPACTED);
        assertRefused(LeaseGrantRequest.getDefaultInstance(), Refusal.LEASE_EXISTS);
        assertRefused(LeaseRevokeRequest.getDefaultInstance(), Refusal.LEASE_NOT_FOUND);
    }

    @Test
    void tooManyRequestsFromEtcd33IsRecognizedByItsText() {
        assertThat(ErrorClassifier.of(PUT, Status.UNKNOWN.withDescription("etcdserver: too many requests")))
                .isInstanceOf(Outcome.Rejected.class);
    }

    @Test
    void noSpaceHasAnUnknownOutcomeExceptForDeletes() {
        assertUnknown(PUT, Refusal.NO_SPACE.status());
        assertUnknown(TxnRequest.getDefaultInstance(), Refusal.NO_SPACE.status());
        assertUnknown(LeaseGrantRequest.getDefaultInstance(), Refusal.NO_SPACE.status());
        assertRefused(DeleteRangeRequest.getDefaultInstance(), Refusal.NO_SPACE);
    }

    @Test
    void keepAliveWithNoLeaderErrorHasAnUnknownOutcome() {
        assertUnknown(LeaseKeepAliveRequest.getDefaultInstance(), Refusal.NO_LEADER.status());
    }

    @Test
    void unlistedEtcdErrorsHaveAnUnknownOutcome() {
        var unlisted = EnumSet.allOf(Refusal.class);
        unlisted.removeAll(ErrorClassifier.noEffectErrors().keySet());
        unlisted.forEach(refusal -> assertUnknown(PUT, refusal.status()));
    }
}
