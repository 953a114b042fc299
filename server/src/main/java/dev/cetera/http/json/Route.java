package dev.cetera.http.json;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Message;
import dev.cetera.rpc.InProcessChannel;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import java.util.Objects;

/// The gRPC method that a gateway path maps to. Immutable.
///
/// @param method the method, with its responses left in encoded form
/// @param request an empty request
/// @param responseType the type of the responses
/// @param <Q> the request type
record Route<Q extends Message>(
        MethodDescriptor<Q, byte[]> method, Q request, Descriptor responseType, Dialect dialect) {

    /// Returns the route to a gRPC method.
    ///
    /// @param generated the method's descriptor from the generated stubs
    static <Q extends Message, A extends Message> Route<Q> of(MethodDescriptor<Q, A> generated, Dialect dialect) {
        var method = generated.toBuilder(generated.getRequestMarshaller(), InProcessChannel.MARSHALLER)
                .build();
        var request = Objects.requireNonNull(
                generated.getRequestMarshaller() instanceof PrototypeMarshaller<Q> marshaller
                        ? marshaller.getMessagePrototype()
                        : null);
        var responsePrototype = Objects.requireNonNull(
                generated.getResponseMarshaller() instanceof PrototypeMarshaller<A> marshaller
                        ? marshaller.getMessagePrototype()
                        : null);
        return new Route<>(method, request, responsePrototype.getDescriptorForType(), dialect);
    }

    Route<Q> withDialect(Dialect newDialect) {
        return new Route<>(method, request, responseType, newDialect);
    }

    boolean isClientStreaming() {
        return !method.getType().clientSendsOneMessage();
    }

    boolean isServerStreaming() {
        return method.getType() != MethodType.UNARY;
    }
}
