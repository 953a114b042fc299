package dev.cetera.audit;

import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.MemberAddResponse;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.golang.RawText;
import dev.cetera.rpc.ClientConnection;
import dev.cetera.rpc.MethodTraits;
import dev.cetera.rpc.MethodTraits.Trait;
import dev.cetera.rpc.call.Client;
import dev.cetera.rpc.call.ClientRequest;
import dev.cetera.rpc.call.Operations;
import dev.cetera.rpc.call.RangeEncoder;
import dev.cetera.rpc.call.RequestInterceptor;
import io.grpc.Attributes;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Passes a line to the audit log for each request that it selects. Thread-safe.
public final class AuditInterceptor implements RequestInterceptor, ServerInterceptor {
    /// The length at which the list of a transaction's operations is truncated.
    private static final int MAX_LINE_CHARS = 64 << 10;

    private static final Attributes.Key<AuditedCall<?, ?>> CALL = Attributes.Key.create("cetera-audit");

    private final Consumer<String> lineSink;
    private final boolean logsReads;

    /// Creates an interceptor.
    ///
    /// @param lineSink receives each line with its newline, and must not block
    public AuditInterceptor(Consumer<String> lineSink, boolean logsReads) {
        this.lineSink = lineSink;
        this.logsReads = logsReads;
    }

    @Override
    public boolean needsApplyOrder() {
        return true;
    }

    @Override
    public void completed(ClientRequest request) {
        if (!request.status().isOk()) {
            var auditedCall = request.call().getAttributes().get(CALL);
            if (auditedCall != null) {
                auditedCall.errorLogged = true;
            }
        } else if (!logsReads && isRead(request.call(), request.message())) {
            return;
        }
        var line = beginLine(request.client(), methodName(request.call()));
        if (request.message() instanceof TxnRequest txn) {
            addTxn(line, txn, request.response());
        } else {
            line.request(request.message());
        }
        addResponse(line.result(request.status()), request.response());
        lineSink.accept(line.end());
    }

    @Override
    public void v2Completed(Client client, String method, String path, int status) {
        boolean isRead = path.startsWith("/v2/keys") || path.startsWith("/v2/stats/");
        boolean succeeded = status < 400 || status == 404;
        if (logsReads || !succeeded || !isRead || !(method.equals("GET") || method.equals("HEAD"))) {
            lineSink.accept(beginLine(client, "v2 " + method)
                    .key("path", RawText.bytes(path))
                    .text("result", status < 400 ? "OK" : "HTTP " + status)
                    .end());
        }
    }

    private static String methodName(ServerCall<?, ?> call) {
        return String.valueOf(call.getMethodDescriptor().getBareMethodName());
    }

    private static boolean isRead(ServerCall<?, ?> call, Message request) {
        return request instanceof TxnRequest
                ? !Operations.writesKeys(request)
                : MethodTraits.of(call.getMethodDescriptor()).has(Trait.READ);
    }

    private static AuditLine beginLine(Client client, String operation) {
        return new AuditLine(Instant.now()).client(client).text("operation", operation);
    }

    /// Lists the operations that were executed or, after an error, all that were requested.
    private static void addTxn(AuditLine line, TxnRequest txn, @Nullable Object response) {
        List<Message> operations = new ArrayList<>();
        if (response instanceof TxnResponse result) {
            line.literal("succeeded", result.getSucceeded());
            Operations.forEachExecuted(txn, result, (operation, _) -> operations.add(operation));
        } else {
            boolean _ = Operations.anyMatch(txn, operation -> !operations.add(operation));
        }
        line.open("operations", '[');
        int listedCount = 0;
        for (; listedCount < operations.size() && line.length() < MAX_LINE_CHARS; listedCount++) {
            var operation = operations.get(listedCount);
            var name = operation.getClass().getSimpleName().replace("Request", "");
            line.openItem().text("operation", name).request(operation).close('}');
        }
        line.close(']');
        if (listedCount < operations.size()) {
            line.literal("omitted_operations", operations.size() - listedCount);
        }
    }

    private static void addResponse(AuditLine line, @Nullable Object response) {
        switch (response) {
            case DeleteRangeResponse delete -> line.literal("deleted", delete.getDeleted());
            case LeaseGrantResponse grant -> line.id("lease", grant.getID());
            case MemberAddResponse memberAdd ->
                line.id("member", memberAdd.getMember().getID());
            case null, default -> {}
        }
        long revision = header(response).getRevision();
        if (revision != 0) {
            line.literal("revision", revision);
        }
    }

    private static ResponseHeader header(@Nullable Object response) {
        return switch (response) {
            case PutResponse put -> put.getHeader();
            case TxnResponse txn -> txn.getHeader();
            case RangeEncoder range -> range.header();
            case Message message -> {
                var field = message.getDescriptorForType().findFieldByName("header");
                yield field == null ? ResponseHeader.getDefaultInstance() : (ResponseHeader) message.getField(field);
            }
            case null, default -> ResponseHeader.getDefaultInstance();
        };
    }

    // Calls that are rejected before their request is known

    @Override
    public ServerServiceDefinition wrap(ServerServiceDefinition service) {
        return ServerInterceptors.intercept(service, this);
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        return next.startCall(new AuditedCall<>(call), headers);
    }

    /// Logs an error that [#completed] has not seen, such as an invalid token or an oversized message.
    private final class AuditedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private final Attributes attributes;
        private volatile boolean errorLogged;

        AuditedCall(ServerCall<Q, A> call) {
            super(call);
            this.attributes = call.getAttributes().toBuilder().set(CALL, this).build();
        }

        @Override
        public Attributes getAttributes() {
            return attributes;
        }

        @Override
        public void close(Status status, Metadata trailers) {
            if (!status.isOk() && !errorLogged) {
                var client = new Client("", ClientConnection.of(attributes));
                lineSink.accept(
                        beginLine(client, methodName(this)).result(status).end());
            }
            super.close(status, trailers);
        }
    }
}
