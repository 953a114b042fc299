package dev.cetera.console.service;

import dev.cetera.api.Refusal;
import dev.cetera.client.AsyncKV;
import dev.cetera.client.CompactOption;
import dev.cetera.client.CompactResponse;
import dev.cetera.client.DeleteResponse;
import dev.cetera.client.GetResponse;
import dev.cetera.client.Header;
import dev.cetera.client.Op;
import dev.cetera.client.PutResponse;
import dev.cetera.client.RefusedException;
import dev.cetera.client.Txn;
import dev.cetera.client.TxnResponse;
import dev.cetera.console.service.ConsoleException.Reason;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/// A read-only view of a store that ends at `revision`. Its reads are serializable, so they need no quorum.
///
/// The client spreads calls over the members, whose copies may end at different revisions. All that have reached
/// `revision` return the same data for it, so the view is consistent. A read that reaches a member that is further
/// behind is repeated. Immutable.
///
/// @param attempts how often a read is sent at most
record StaleKV(AsyncKV delegate, long revision, int attempts) implements AsyncKV {
    @Override
    public CompletableFuture<GetResponse> get(Op.Get get) {
        var read = serializable(get);
        return repeatWhileBehind(() -> delegate.get(read), attempts).thenApply(response -> {
            // Callers continue to read at the header's revision.
            var header = response.header();
            return new GetResponse(
                    new Header(header.clusterId(), header.memberId(), revision, header.raftTerm()),
                    response.kvs(),
                    response.more(),
                    response.count());
        });
    }

    /// Runs a batch of gets.
    @Override
    public CompletableFuture<TxnResponse> commit(Txn txn) {
        if (!txn.compares().isEmpty()) {
            throw readOnly();
        }
        var reads = new Txn(
                List.of(), txn.success().stream().<Op>map(this::serializable).toList(), List.of());
        return repeatWhileBehind(() -> delegate.commit(reads), attempts);
    }

    private Op.Get serializable(Op op) {
        if (!(op instanceof Op.Get(var keys, var option))) {
            throw readOnly();
        }
        if (option.revision() > revision) {
            throw new ConsoleException(Reason.BAD_REQUEST, "the copy ends at revision " + revision);
        }
        return Op.get(
                keys, option.withSerializable().withRevision(option.revision() == 0 ? revision : option.revision()));
    }

    private <T> CompletableFuture<T> repeatWhileBehind(Supplier<CompletableFuture<T>> read, int remainingAttempts) {
        return read.get().exceptionallyCompose(failure -> {
            var cause = failure instanceof CompletionException ? failure.getCause() : failure;
            if (!(cause instanceof RefusedException refusal && refusal.is(Refusal.FUTURE_REVISION))) {
                return CompletableFuture.failedFuture(failure);
            }
            if (remainingAttempts == 1) {
                throw new ConsoleException(Reason.UNAVAILABLE, "no reachable member has revision " + revision);
            }
            return repeatWhileBehind(read, remainingAttempts - 1);
        });
    }

    @Override
    public CompletableFuture<PutResponse> put(Op.Put put) {
        throw readOnly();
    }

    @Override
    public CompletableFuture<DeleteResponse> delete(Op.Delete delete) {
        throw readOnly();
    }

    @Override
    public CompletableFuture<CompactResponse> compact(long compactRevision, CompactOption option) {
        throw readOnly();
    }

    @Override
    public AsyncKV within(Duration timeout) {
        return new StaleKV(delegate.within(timeout), revision, attempts);
    }

    private static UnsupportedOperationException readOnly() {
        return new UnsupportedOperationException("a member's copy serves only gets");
    }
}
