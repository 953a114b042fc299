package dev.cetera.rpc.interceptor;

import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.rpc.ByteArrayMessage;
import dev.cetera.rpc.CallMemory;
import dev.cetera.rpc.RequestParser;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import java.io.InputStream;

/// Makes generated services parse requests like all other services, so that an oversized or malformed request is
/// rejected with etcd's error message. grpc-java would treat it as a service failure and log a 30-line stack trace each
/// time. Thread-safe.
public final class RequestParsingGuard implements ServerInterceptor {
    private final ServerServiceDefinition generated;
    private final int maxRequestBytes;

    private RequestParsingGuard(ServerServiceDefinition generated, int maxRequestBytes) {
        this.generated = generated;
        this.maxRequestBytes = maxRequestBytes;
    }

    /// Wraps a service whose requests may have at most `maxRequestBytes` bytes.
    public static ServerServiceDefinition service(ServerServiceDefinition generated, int maxRequestBytes) {
        return ServerInterceptors.intercept(
                ServerInterceptors.useInputStreamMessages(generated),
                new RequestParsingGuard(generated, maxRequestBytes));
    }

    /// Intercepts a call whose requests are input streams, because [#service] wraps the service that way.
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        return new ParsingListener<>(next.startCall(call, headers), call);
    }

    /// Parses each request before passing it to the service. Confined to the call's event loop.
    private final class ParsingListener<Q> extends SimpleForwardingServerCallListener<Q> {
        private final ServerCall<Q, ?> call;
        private final CallMemory memory;
        private boolean rejected;

        ParsingListener(ServerCall.Listener<Q> listener, ServerCall<Q, ?> call) {
            super(listener);
            this.call = call;
            this.memory = CallMemory.of(call);
        }

        @Override
        @SuppressWarnings("unchecked")
        public void onMessage(Q message) {
            if (rejected) {
                return;
            }
            try {
                var bytes = RequestParser.read((InputStream) message, maxRequestBytes);
                if (memory.admit(bytes.length)) {
                    requireValid(bytes);
                    super.onMessage((Q) new ByteArrayMessage(bytes));
                } else {
                    reject(Refusal.TOO_MANY_REQUESTS.status());
                }
            } catch (StatusException e) {
                reject(e.getStatus());
            } catch (StatusRuntimeException e) {
                var cause = e.getCause();
                reject(RequestParser.malformed(cause == null ? e : cause));
            }
        }

        /// The generated parser would drop a field with the wrong wire type.
        private void requireValid(byte[] bytes) throws StatusException {
            var method = generated.getMethod(call.getMethodDescriptor().getFullMethodName());
            if (method != null
                    && method.getMethodDescriptor().getRequestMarshaller() instanceof PrototypeMarshaller<?> marshaller
                    && marshaller.getMessagePrototype() instanceof Message prototype) {
                var _ = RequestParser.parse(bytes, prototype.getParserForType());
            }
        }

        private void reject(Status status) {
            rejected = true;
            call.close(status, new Metadata());
        }

        @Override
        public void onHalfClose() {
            if (rejected) {
                return;
            }
            if (memory.pin()) {
                super.onHalfClose();
            } else {
                reject(Refusal.TOO_MANY_REQUESTS.status());
            }
        }
    }
}
