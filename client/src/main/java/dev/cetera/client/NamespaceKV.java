package dev.cetera.client;

import dev.cetera.client.transport.ChainedFuture;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// Adds the namespace's prefix to the keys of requests, and removes it from those of responses.
record NamespaceKV(AsyncKV delegate, KeyPrefix namespace) implements AsyncKV {
    @Override
    public CompletableFuture<GetResponse> get(Op.Get get) {
        return ChainedFuture.of(delegate.get(addPrefix(get)), this::removePrefix);
    }

    @Override
    public CompletableFuture<GetResponse> stream(Op.Get get, Consumer<List<KeyValue>> chunkConsumer) {
        return delegate.stream(addPrefix(get), chunk -> chunkConsumer.accept(removePrefix(chunk)));
    }

    @Override
    public CompletableFuture<PutResponse> put(Op.Put put) {
        return ChainedFuture.of(delegate.put(addPrefix(put)), this::removePrefix);
    }

    @Override
    public CompletableFuture<DeleteResponse> delete(Op.Delete delete) {
        return ChainedFuture.of(delegate.delete(addPrefix(delete)), this::removePrefix);
    }

    @Override
    public CompletableFuture<TxnResponse> commit(Txn txn) {
        return ChainedFuture.of(delegate.commit(addPrefix(txn)), this::removePrefix);
    }

    @Override
    public CompletableFuture<CompactResponse> compact(long revision, CompactOption option) {
        return delegate.compact(revision, option);
    }

    @Override
    public AsyncKV within(Duration timeout) {
        return new NamespaceKV(delegate.within(timeout), namespace);
    }

    /// Adds the prefix, except to the empty key, so that the member rejects that as it does without a namespace.
    private KeyRange addPrefix(KeyRange keys) {
        return keys.isSingle() && keys.key().isEmpty() ? keys : namespace.outer(keys);
    }

    private Op.Get addPrefix(Op.Get get) {
        return Op.get(addPrefix(get.keys()), get.option());
    }

    private Op.Put addPrefix(Op.Put put) {
        return put.key().isEmpty() ? put : Op.put(namespace.outer(put.key()), put.value(), put.option());
    }

    private Op.Delete addPrefix(Op.Delete delete) {
        return Op.delete(addPrefix(delete.keys()), delete.option());
    }

    private Txn addPrefix(Txn txn) {
        return new Txn(
                txn.compares().stream().map(this::addPrefix).toList(),
                addPrefix(txn.success()),
                addPrefix(txn.failure()));
    }

    private Compare addPrefix(Compare compare) {
        return new Compare(addPrefix(compare.keys()), compare.property(), compare.relation(), compare.operand());
    }

    private List<Op> addPrefix(List<Op> ops) {
        return ops.stream().map(this::addPrefix).toList();
    }

    private Op addPrefix(Op op) {
        if (op instanceof Op.Get get) {
            return addPrefix(get);
        } else if (op instanceof Op.Put put) {
            return addPrefix(put);
        } else if (op instanceof Op.Delete delete) {
            return addPrefix(delete);
        }
        return addPrefix((Txn) op);
    }

    private GetResponse removePrefix(GetResponse response) {
        return new GetResponse(response.header(), removePrefix(response.kvs()), response.more(), response.count());
    }

    private PutResponse removePrefix(PutResponse response) {
        return new PutResponse(response.header(), response.previous().map(namespace::inner));
    }

    private DeleteResponse removePrefix(DeleteResponse response) {
        return new DeleteResponse(response.header(), response.deleted(), removePrefix(response.previous()));
    }

    private List<KeyValue> removePrefix(List<KeyValue> kvs) {
        return kvs.stream().map(namespace::inner).toList();
    }

    private TxnResponse removePrefix(TxnResponse response) {
        return new TxnResponse(
                response.header(),
                response.succeeded(),
                response.responses().stream().map(this::removePrefix).toList());
    }

    private OpResponse removePrefix(OpResponse response) {
        if (response instanceof GetResponse get) {
            return removePrefix(get);
        } else if (response instanceof PutResponse put) {
            return removePrefix(put);
        } else if (response instanceof DeleteResponse delete) {
            return removePrefix(delete);
        }
        return removePrefix((TxnResponse) response);
    }
}
