package dev.cetera.lab.sim.host;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.node.CallOrigin;
import dev.cetera.node.Callback;
import dev.cetera.node.Caller;
import dev.cetera.node.Node;
import dev.cetera.node.RawRangeResponse;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Wraps a member's node and occasionally stalls a thread just after a range read, as can happen to any thread, so that
/// the service receives the result after the store has advanced. All other calls pass through unchanged. Confined to
/// the simulation thread.
final class DelayingNode implements InvocationHandler {
    private final Node node;
    private final SimServices.Executors executors;

    private DelayingNode(Node node, SimServices.Executors executors) {
        this.node = node;
        this.executors = executors;
    }

    static Node of(Node node, SimServices.Executors executors) {
        return (Node) Proxy.newProxyInstance(
                Node.class.getClassLoader(), new Class<?>[] {Node.class}, new DelayingNode(node, executors));
    }

    @Override
    @SuppressWarnings("unchecked") // the method signature fixes the callback's type
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) throws Throwable {
        if (arguments != null && arguments[0] instanceof Caller caller) {
            return of(
                    node.asCaller(caller, arguments.length > 1 ? (CallOrigin) arguments[1] : CallOrigin.NONE),
                    executors);
        }
        if (arguments != null && arguments[0] instanceof RangeRequest range) {
            node.range(range, delayed((Callback<RawRangeResponse>) arguments[1]));
            return null;
        }
        try {
            return method.invoke(node, arguments);
        } catch (InvocationTargetException e) {
            throw Objects.requireNonNull(e.getCause());
        }
    }

    private Callback<RawRangeResponse> delayed(Callback<RawRangeResponse> callback) {
        return new Callback<>() {
            @Override
            public void onSuccess(RawRangeResponse response) {
                if (executors.shouldDelayRead()) {
                    executors.run(() -> callback.onSuccess(response));
                } else {
                    callback.onSuccess(response);
                }
            }

            @Override
            public void onError(Refusal error) {
                callback.onError(error);
            }
        };
    }
}
