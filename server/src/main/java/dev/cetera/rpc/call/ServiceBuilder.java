package dev.cetera.rpc.call;

import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.cetera.node.Node;
import dev.cetera.node.StreamedResponse;
import dev.cetera.rpc.RequestParser;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/// Builds a service definition from the generated descriptors, leaving requests as unparsed bytes. Confined to the
/// thread that starts the member.
public final class ServiceBuilder {
    private final ServiceDescriptor service;
    private final List<ServerMethodDefinition<?, ?>> methods = new ArrayList<>();
    private final int maxRequestBytes;
    private final Node node;
    private final RequestInterceptor interceptor;

    /// Creates a builder for one service.
    ///
    /// @param maxRequestBytes the maximum request size in bytes
    /// @param node the node, which each call uses with its caller's identity
    public ServiceBuilder(ServiceDescriptor service, int maxRequestBytes, Node node, RequestInterceptor interceptor) {
        this.interceptor = interceptor;
        this.service = service;
        this.maxRequestBytes = maxRequestBytes;
        this.node = node;
    }

    public <Q extends Message, A> ServiceBuilder unary(
            MethodDescriptor<Q, A> method, Parser<Q> parser, UnaryHandler.Operation<Q, A> operation) {
        return unary(method, method.getResponseMarshaller(), parser, operation);
    }

    public <Q extends Message, A> ServiceBuilder unary(
            MethodDescriptor<Q, ?> method,
            MethodDescriptor.Marshaller<A> responseMarshaller,
            Parser<Q> parser,
            UnaryHandler.Operation<Q, A> operation) {
        return add(
                method, responseMarshaller, new UnaryHandler<>(parser, maxRequestBytes, node, interceptor, operation));
    }

    /// Adds a unary method whose key-values may be read while the response is sent.
    public <Q extends Message, A extends Message> ServiceBuilder streamedUnary(
            MethodDescriptor<Q, A> method, Parser<Q> parser, UnaryHandler.Operation<Q, StreamedResponse<A>> operation) {
        var marshaller = new MethodDescriptor.Marshaller<StreamedResponse<A>>() {
            @Override
            public InputStream stream(StreamedResponse<A> response) {
                return method.streamResponse(response.message());
            }

            @Override
            public StreamedResponse<A> parse(InputStream stream) {
                return StreamedResponse.complete(method.parseResponse(stream));
            }
        };
        return unary(method, marshaller, parser, operation);
    }

    public <Q, A> ServiceBuilder stream(MethodDescriptor<Q, A> method, ServerCallHandler<InputStream, A> handler) {
        return stream(method, method.getResponseMarshaller(), handler);
    }

    public <A> ServiceBuilder stream(
            MethodDescriptor<?, ?> method,
            MethodDescriptor.Marshaller<A> responseMarshaller,
            ServerCallHandler<InputStream, A> handler) {
        return add(method, responseMarshaller, handler);
    }

    private <A> ServiceBuilder add(
            MethodDescriptor<?, ?> method,
            MethodDescriptor.Marshaller<A> responseMarshaller,
            ServerCallHandler<InputStream, A> handler) {
        methods.add(ServerMethodDefinition.create(
                method.toBuilder(RequestParser.MARSHALLER, responseMarshaller).build(), handler));
        return this;
    }

    public ServerServiceDefinition build() {
        return definition(service, methods);
    }

    /// Returns a service definition with the given methods and the generated schema, which server reflection exposes.
    public static ServerServiceDefinition definition(
            ServiceDescriptor generated, List<ServerMethodDefinition<?, ?>> methods) {
        var descriptor =
                ServiceDescriptor.newBuilder(generated.getName()).setSchemaDescriptor(generated.getSchemaDescriptor());
        methods.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
        var definition = ServerServiceDefinition.builder(descriptor.build());
        methods.forEach(definition::addMethod);
        return definition.build();
    }
}
