package dev.cetera.console.service;

import dev.cetera.api.Refusal;
import dev.cetera.client.Code;
import dev.cetera.client.EtcdException;
import dev.cetera.client.GetResponse;
import dev.cetera.client.KV;
import dev.cetera.client.Op;
import dev.cetera.client.RefusedException;
import dev.cetera.client.Txn;
import dev.cetera.client.TxnResponse;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/// Reads many single keys in few transactions. Stateless.
final class BatchReader {
    /// The default of etcd's `--max-txn-ops`.
    static final int BATCH_OPS = 128;

    private BatchReader() {}

    /// Passes on the response to each read, in order. It halves a batch that exceeds a limit of the cluster or of the
    /// client.
    static void read(KV kv, List<? extends Op> gets, Consumer<GetResponse> receiver) {
        TxnResponse response;
        try {
            response = kv.commit(Txn.of(gets.toArray(Op[]::new)));
        } catch (EtcdException e) {
            if (gets.size() == 1 || !exceedsLimit(e)) {
                throw e;
            }
            read(kv, gets.subList(0, gets.size() / 2), receiver);
            read(kv, gets.subList(gets.size() / 2, gets.size()), receiver);
            return;
        }
        IntStream.range(0, gets.size()).mapToObj(response::get).forEach(receiver);
    }

    private static boolean exceedsLimit(EtcdException failure) {
        return failure.code() == Code.RESOURCE_EXHAUSTED
                || (failure instanceof RefusedException rejection && rejection.is(Refusal.TOO_MANY_OPS));
    }
}
