package dev.cetera.lab.sim.reference;

import static dev.cetera.lab.sim.reference.ReferenceLog.check;

import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.mvcc.Outcome;
import java.util.Objects;
import java.util.function.Function;

/// Checks the responses in a history against the [ReferenceLog]. Confined to the simulation thread.
public final class ResponseChecks {
    /// The minimum TTL in seconds: 1.5 election timeouts, rounded up, so that no lease expires during an election.
    private static final long MIN_TTL = 2;

    private final ReferenceLog referenceLog;

    public ResponseChecks(ReferenceLog referenceLog) {
        this.referenceLog = referenceLog;
    }

    /// An acknowledged put or delete must have created the revision that it
    /// reports, with the model's result, and a lease grant must report the expected TTL.
    public void checkResponses(History history) {
        referenceLog.passwordHistory().check(history);
        for (var operation : history.operations()) {
            if (operation.outcome() instanceof dev.cetera.lab.history.Outcome.Succeeded(var response)) {
                switch (operation.request()) {
                    case PutRequest put -> checkResponse(operation, response, InternalRaftRequest::getPut, put);
                    case DeleteRangeRequest delete
                    when ((DeleteRangeResponse) response).getDeleted() > 0 ->
                        checkResponse(operation, response, InternalRaftRequest::getDeleteRange, delete);
                    case LeaseGrantRequest grant -> {
                        long ttl = ((LeaseGrantResponse) response).getTTL();
                        check(
                                ttl == Math.max(grant.getTTL(), MIN_TTL),
                                () -> operation + " was granted for " + ttl + " s");
                    }
                    default -> {}
                }
            }
        }
    }

    private void checkResponse(
            Operation operation,
            Message response,
            Function<InternalRaftRequest, Message> requestGetter,
            Message request) {
        var header = (ResponseHeader)
                response.getField(response.getDescriptorForType().findFieldByName("header"));
        var change = referenceLog.changeAt(header.getRevision());
        check(
                change != null && requestGetter.apply(change.request()).equals(request),
                () -> operation + " did not make revision " + header.getRevision() + ", that was " + change);
        var expected = ((Outcome.Success<?>) Objects.requireNonNull(change).outcome()).value();
        check(expected.equals(withRevisionOnly(response, header)), () -> operation + " did not return " + expected);
    }

    private static Message withRevisionOnly(Message response, ResponseHeader header) {
        var revisionOnly =
                ResponseHeader.newBuilder().setRevision(header.getRevision()).build();
        return response.toBuilder()
                .setField(response.getDescriptorForType().findFieldByName("header"), revisionOnly)
                .build();
    }
}
