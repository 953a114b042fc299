package dev.cetera.client.namespace;

import dev.cetera.client.AsyncKV;
import dev.cetera.client.CompactOption;
import dev.cetera.client.CompactResponse;
import dev.cetera.client.Compare;
import dev.cetera.client.DeleteResponse;
import dev.cetera.client.GetResponse;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Op;
import dev.cetera.client.OpResponse;
import dev.cetera.client.PutResponse;
import dev.cetera.client.Txn;
import dev.cetera.client.TxnResponse;
import dev.cetera.client.transport.ChainedFuture;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// Adds the namespace's prefix to the keys of requests, and removes it from those of responses.
record NamespaceKV(AsyncKV all, Namespace names) implements AsyncKV {
    @Override
    public CompletableFuture<GetResponse> get(Op.Get get) {
        return ChainedFuture.of(all.get(outer(get)), this::inner);
    }

    @Override
    public CompletableFuture<GetResponse> stream(Op.Get get, Consumer<List<KeyValue>> chunks) {
        return all.stream(outer(get), chunk -> chunks.accept(inner(chunk)));
    }

    @Override
    public CompletableFuture<PutResponse> put(Op.Put put) {
        return ChainedFuture.of(all.put(outer(put)), this::inner);
    }

    @Override
    public CompletableFuture<DeleteResponse> delete(Op.Delete delete) {
        return ChainedFuture.of(all.delete(outer(delete)), this::inner);
    }

    @Override
    public CompletableFuture<TxnResponse> commit(Txn txn) {
        return ChainedFuture.of(all.commit(outer(txn)), this::inner);
    }

    @Override
    public CompletableFuture<CompactResponse> compact(long revision, CompactOption option) {
        return all.compact(revision, option);
    }

    @Override
    public AsyncKV within(Duration timeout) {
        return new NamespaceKV(all.within(timeout), names);
    }

    /// Adds the prefix, except to the empty key, so that the member rejects that as it does without a namespace.
    private KeyRange outer(KeyRange keys) {
        return keys.isSingle() && keys.key().isEmpty() ? keys : names.outer(keys);
    }

    private Op.Get outer(Op.Get get) {
        return Op.get(outer(get.keys()), get.option());
    }

    private Op.Put outer(Op.Put put) {
        return put.key().isEmpty() ? put : Op.put(names.outer(put.key()), put.value(), put.option());
    }

    private Op.Delete outer(Op.Delete delete) {
        return Op.delete(outer(delete.keys()), delete.option());
    }

    private Txn outer(Txn txn) {
        return new Txn(txn.compares().stream().map(this::outer).toList(), outer(txn.success()), outer(txn.failure()));
    }

    private Compare outer(Compare compare) {
        return new Compare(outer(compare.keys()), compare.property(), compare.relation(), compare.operand());
    }

    private List<Op> outer(List<Op> ops) {
        return ops.stream().map(this::outer).toList();
    }

    private Op outer(Op op) {
        if (op instanceof Op.Get get) {
            return outer(get);
        } else if (op instanceof Op.Put put) {
            return outer(put);
        } else if (op instanceof Op.Delete delete) {
            return outer(delete);
        }
        return outer((Txn) op);
    }

    private GetResponse inner(GetResponse response) {
        return new GetResponse(response.header(), inner(response.kvs()), response.more(), response.count());
    }

    private PutResponse inner(PutResponse response) {
        return new PutResponse(response.header(), response.previous().map(names::inner));
    }

    private DeleteResponse inner(DeleteResponse response) {
        return new DeleteResponse(response.header(), response.deleted(), inner(response.previous()));
    }

    private List<KeyValue> inner(List<KeyValue> kvs) {
        return kvs.stream().map(names::inner).toList();
    }

    private TxnResponse inner(TxnResponse response) {
        return new TxnResponse(
                response.header(),
                response.succeeded(),
                response.responses().stream().map(this::inner).toList());
    }

    private OpResponse inner(OpResponse response) {
        if (response instanceof GetResponse get) {
            return inner(get);
        } else if (response instanceof PutResponse put) {
            return inner(put);
        } else if (response instanceof DeleteResponse delete) {
            return inner(delete);
        }
        return inner((TxnResponse) response);
    }
}
