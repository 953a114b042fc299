package dev.cetera.lab.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import dev.cetera.http.json.Gateway;
import dev.cetera.lab.fuzz.FuzzTarget.Budget;
import dev.cetera.metrics.Metrics;
import dev.cetera.rpc.InProcessChannel;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.service.Services;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.Set;

/// Fuzz targets for the JSON gateway. Requests that parse are also executed and applied.
final class GatewayTargets {
    private static final RpcLimits LIMITS = new RpcLimits(128, 1 << 20);

    private GatewayTargets() {}

    /// Returns a target that posts a sequence of bodies, each named by its path, to one member. The resulting state
    /// must survive a restart.
    static FuzzTarget json() {
        var txn = """
                {"compare":[{"target":"MOD","result":1,"key":"YQ==","mod_revision":"0"}],
                 "success":[{"request_put":{"key":"YQ==","value":"Yg==","prevKv":true}},
                            {"requestTxn":{"failure":[{"request_range":{"key":"AA==","range_end":"AA=="}}]}}],
                 "failure":[{"request_delete_range":{"key":[97,98]}}]}""";
        var seed = Bundle.of("/v3beta/kv/put", bytes("{\"key\":\"YQ==\",\"value\":\"Yg==\",\"lease\":\"0\"}"))
                .withPart("/v3/kv/txn", bytes(txn))
                .withPart("/v3alpha/kv/range", bytes("{\"key\":\"YQ==\",\"limit\":3,\"sort_order\":\"DESCEND\"}"))
                .withPart("/v3beta/lease/grant", bytes("{\"TTL\":60,\"ID\":\"7\"}"))
                .withPart("/v3beta/lease/keepalive", bytes("{\"ID\":7} {\"ID\":\"8\"}"))
                .withPart("/v3/auth/role/grant", bytes("{\"name\":\"r\",\"perm\":{\"permType\":2,\"key\":\"YQ==\"}}"))
                .withPart("/v3beta/auth/role/revoke", bytes("{\"role\":\"r\",\"key\":\"a\\u00e9\\ud83d\\ude00\"}"))
                .withPart("/v3/cluster/member/add", bytes("{\"peerURLs\":[\"http://h:1\"],\"isLearner\":false}"))
                .withPart("/v3beta/maintenance/alarm", bytes("{\"action\":\"GET\",\"memberID\":null}"))
                .withPart("/v3beta/kv/compaction", bytes("{\"revision\":2,\"physical\":true}"));
        return FuzzTarget.of("gateway-json", List.of(seed.pack()), Set.of(), GatewayTargets::post)
                .withMutations(
                        Bundle.mutatingPart(JsonMutation.INSTANCE),
                        Bundle.mutatingPart(JsonMutation.INSTANCE, Havoc.INSTANCE))
                .withBudget(new Budget(64L << 20, 1_000, 5_000));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(ISO_8859_1);
    }

    private static String post(byte[] input) throws IOException {
        try (var stateMachineFixture = StateMachineFixture.fresh()) {
            var services = new Services(
                    FakeMember.of(stateMachineFixture), LIMITS, new Metrics(Metrics.Detail.BASIC), List.of());
            var channel = new InProcessChannel();
            channel.serve(services);
            var gateway = new Gateway(channel, LIMITS.maxMessageBytes(), 60_000);
            var lastLabel = "nothing";
            for (var part : Bundle.unpack(input).parts()) {
                lastLabel = post(gateway, part);
            }
            stateMachineFixture.requireRestorable();
            return lastLabel;
        }
    }

    private static String post(Gateway gateway, Bundle.Part part) {
        if (!part.name().matches("/[!-~]*")) {
            return "no path"; // the HTTP codec rejects such paths
        }
        var channel = new EmbeddedChannel(gateway.newHandler());
        channel.writeInbound(new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.POST, part.name()));
        var chunkSizes = new Random(part.bytes().length);
        for (int offset = 0; offset < part.bytes().length; ) {
            int size = Math.min(part.bytes().length - offset, 1 + chunkSizes.nextInt(300));
            channel.writeInbound(new DefaultHttpContent(Unpooled.copiedBuffer(part.bytes(), offset, size)));
            offset += size;
        }
        channel.writeInbound(LastHttpContent.EMPTY_LAST_CONTENT);
        channel.runPendingTasks();
        int status = 0;
        boolean isComplete = false;
        var body = new StringBuilder();
        for (var out = channel.<Object>readOutbound(); out != null; out = channel.readOutbound()) {
            if (out instanceof HttpResponse head) {
                if (status != 0) {
                    throw new AssertionError("two responses");
                }
                status = head.status().code();
            }
            if (out instanceof HttpContent content) {
                body.append(content.content().toString(ISO_8859_1));
                isComplete = out instanceof LastHttpContent;
            }
            ReferenceCountUtil.release(out);
        }
        channel.finishAndReleaseAll(); // rethrows any exception from a handler
        if (status != 0) {
            check(part.name(), body.toString(), isComplete);
        }
        return part.name().substring(part.name().lastIndexOf('/') + 1) + " " + status;
    }

    /// Checks that a response is complete and that a JSON body is well-formed. An unknown gateway path gets a line
    /// of plain text; paths outside the gateway get no response here.
    private static void check(String path, String body, boolean isComplete) {
        if (!isComplete) {
            throw new AssertionError(path + " got an incomplete response: " + body);
        }
        if (!body.startsWith("{")) {
            return;
        }
        try {
            for (var line : body.split("\n", -1)) {
                var _ = JsonParser.parseString(line);
            }
        } catch (JsonParseException e) {
            throw new AssertionError(path + " got invalid JSON: " + body, e);
        }
    }
}
