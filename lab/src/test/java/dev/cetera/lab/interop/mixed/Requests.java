package dev.cetera.lab.interop.mixed;

import dev.cetera.lab.cluster.Cluster;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;

/// Retries the requests of a test across elections and reconnections. Any other error fails at once.
final class Requests {
    static final Duration DEADLINE = Duration.ofSeconds(10);

    /// etcd 3.4 reports a dropped proposal and its own deadline as UNKNOWN.
    private static final Set<Status.Code> TRANSIENT =
            Set.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED, Status.Code.UNKNOWN);

    private Requests() {}

    /// Returns the response to a request that is safe to repeat.
    static <T> T retry(Cluster cluster, Supplier<T> request) {
        var responses = new ArrayList<T>();
        var errors = new ArrayList<StatusRuntimeException>();
        cluster.eventually("a request gets a response", () -> {
            try {
                return responses.add(request.get());
            } catch (StatusRuntimeException e) {
                if (TRANSIENT.contains(e.getStatus().getCode())) {
                    throw e;
                }
                return errors.add(e);
            }
        });
        if (!errors.isEmpty()) {
            throw errors.getFirst();
        }
        return responses.getFirst();
    }

    /// Makes a request take effect. An error that contains `alreadyAppliedError` means that an earlier attempt did.
    static void applyOnce(Cluster cluster, String alreadyAppliedError, Supplier<?> request) {
        try {
            retry(cluster, request);
        } catch (StatusRuntimeException e) {
            if (!Objects.toString(e.getStatus().getDescription(), "").contains(alreadyAppliedError)) {
                throw e;
            }
        }
    }
}
