package dev.cetera.rpc.call;

import dev.cetera.api.Refusal;
import dev.cetera.node.Callback;
import dev.cetera.rpc.ChunkedResponseSink;

/// Passes a small result on in the call's event loop, which sends it anyway. There is one of those for each core, but
/// only one applier. A large result stays on its thread, so that its memory is counted at once. Immutable.
record EventLoopCallback<A>(ChunkedResponseSink sink, Callback<A> delegate) implements Callback<A> {
    @Override
    public void onSuccess(A value) {
        if (ResponseAdmission.streamOf(value) == null
                && ClientRequest.encodedSize(value) <= SingleRequestListener.MIN_BUFFER_BYTES) {
            sink.runBatched(() -> delegate.onSuccess(value));
        } else {
            delegate.onSuccess(value);
        }
    }

    @Override
    public void onError(Refusal error) {
        delegate.onError(error);
    }
}
