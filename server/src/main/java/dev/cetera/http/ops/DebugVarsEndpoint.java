package dev.cetera.http.ops;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.StatusResponse;
import dev.cetera.http.HttpRouter;
import dev.cetera.http.Request;
import dev.cetera.http.Response;
import dev.cetera.node.Callback;
import dev.cetera.node.Node;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Serves `/debug/vars`: the variables of Go's `expvar` that have an equivalent here. `cmdline` is empty, because
/// any argument of the JVM or of an embedding application can be a secret. Thread-safe.
record DebugVarsEndpoint(Node node) implements HttpRouter.Handler {
    private static final Gson GSON = new GsonBuilder().disableHtmlEscaping().create();

    @Override
    public void serve(Request request, Consumer<Response> reply) {
        if (!request.method().equals("GET")) {
            reply.accept(Response.methodNotAllowed("GET"));
            return;
        }
        node.status(new Callback<>() {
            @Override
            public void onSuccess(StatusResponse status) {
                reply.accept(toResponse(status));
            }

            @Override
            public void onError(Refusal error) {
                reply.accept(Response.error(503, error.text()));
            }
        });
    }

    private Response toResponse(StatusResponse status) {
        var heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage();
        var memory = Map.of("Alloc", heap.getUsed(), "HeapAlloc", heap.getUsed(), "Sys", heap.getCommitted());
        var raft = Map.of(
                "id",
                Long.toHexString(node.memberId()),
                "term",
                status.getRaftTerm(),
                "lead",
                Long.toHexString(status.getLeader()),
                "applied",
                status.getRaftAppliedIndex(),
                "raftState",
                node.isLeader() ? "StateLeader" : "StateFollower");
        var fdLimit = ManagementFactory.getOperatingSystemMXBean()
                        instanceof com.sun.management.UnixOperatingSystemMXBean unix
                ? unix.getMaxFileDescriptorCount()
                : 0;
        var vars = new TreeMap<String, Object>(Map.of(
                "cmdline", List.of(), "file_descriptor_limit", fdLimit, "memstats", memory, "raft.status", raft));
        return Response.of(200, "application/json; charset=utf-8", GSON.toJson(vars) + "\n");
    }
}
