package dev.cetera.lab.fuzz;

import static dev.cetera.lab.fuzz.Oracle.require;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.cluster.Membership;
import dev.cetera.config.Settings;
import dev.cetera.http.HttpPipeline;
import dev.cetera.http.HttpRouter;
import dev.cetera.http.v2.V2Api;
import dev.cetera.http.v2.V2Handler;
import dev.cetera.lab.fuzz.FuzzTarget.Budget;
import dev.cetera.loop.TimeSource;
import dev.cetera.memory.ClientMemory;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.Callback;
import dev.cetera.node.Node;
import dev.cetera.node.V2Backend;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.v2.V2Outcome;
import dev.cetera.v2.V2Reader;
import dev.cetera.v2.V2Store;
import dev.cetera.version.Releases;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.URLDecoder;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Fuzz targets for the forms and queries of `/v2/keys`. A request must get one JSON response, change nothing if it
/// fails, leak no memory, and store the value that the JDK's URL decoder reads. Stateless.
final class V2Targets {
    private static final Metrics METRICS = new Metrics(Metrics.Detail.BASIC);
    private static final HttpRouter NO_ROUTES = new HttpRouter(Map.of());

    private V2Targets() {}

    /// Returns a target that sends one request per part. A part's name is a method and a path below `/v2/keys`, and
    /// its bytes are the form: the body of a PUT or POST, and otherwise the query.
    static FuzzTarget form() {
        var seed = Bundle.of("PUT /a", bytes("value=x+y%2B%ff&ttl=5&prevExist=false"))
                .withPart("PUT /a", bytes("refresh=true;ttl=8000000000&noValueOnSuccess=1"))
                .withPart("PUT /a?prevIndex=2", bytes("value=%E4%B8%96%22&value=second"))
                .withPart("POST /d/%ff", bytes("value=1&dir=False"))
                .withPart("PUT /d/_e", bytes("dir=true&ttl="))
                .withPart("GET /", bytes("recursive=true&sorted=T&quorum=true"))
                .withPart("GET /d", bytes("wait=true&waitIndex=1&recursive=1&stream=true"))
                .withPart("DELETE /a", bytes("prevValue=x&prevIndex=18446744073709551615"));
        return FuzzTarget.of("v2-form", List.of(seed.pack()), Set.of(), V2Targets::send)
                .withMutations(Bundle.mutatingPart(Havoc.INSTANCE), Bundle.mutatingPart(Havoc.INSTANCE, Havoc.INSTANCE))
                .withBudget(new Budget(64L << 20, 20_000, 5_000));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(ISO_8859_1);
    }

    private static String send(byte[] input) throws IOException {
        var backend = new Backend();
        var api = new V2Api(
                node(backend), Settings.DEFAULTS, false, METRICS.v2, TimeSource.system(), RequestInterceptor.NONE);
        var memory = ClientMemory.ofHeap();
        var lastLabel = "nothing";
        for (var part : Bundle.unpack(input).parts()) {
            if (part.name().matches("(GET|PUT|POST|DELETE) /[!-~]*")) {
                lastLabel = send(new V2Handler(() -> api, memory, 60_000), backend, part);
            }
        }
        require(memory.requests().usedBytes() + memory.streams().usedBytes() == 0, "memory is still reserved");
        require(backend.store.stats().getOrDefault("watchers", 0L) == 0, "a watcher outlived its connection");
        new V2Store().recover(backend.store.save());
        return lastLabel;
    }

    private static String send(V2Handler handler, Backend backend, Bundle.Part part) {
        var words = part.name().split(" ", 2);
        boolean hasBody = words[0].startsWith("P");
        var form = new String(part.bytes(), ISO_8859_1);
        var target = "/v2/keys" + words[1] + (hasBody ? "" : "?" + form.replaceAll("[^!-~]", "%00"));
        var request = new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.valueOf(words[0]), target);
        request.headers().set("Host", "member").set("Content-Type", "application/x-www-form-urlencoded");
        var channel = new EmbeddedChannel();
        HttpPipeline.handlersAfterCodec(() -> NO_ROUTES, List.of(handler), 60_000)
                .forEach(channel.pipeline()::addLast);
        long indexBefore = backend.store.index();
        backend.proposed = null;
        channel.writeInbound(
                request, new DefaultLastHttpContent(Unpooled.wrappedBuffer(hasBody ? part.bytes() : new byte[0])));
        int status = 0;
        var body = new StringBuilder();
        for (var out = nextOutbound(channel); out != null; out = nextOutbound(channel)) {
            if (out instanceof HttpResponse head) {
                require(status == 0, "two responses");
                status = head.status().code();
            }
            if (out instanceof HttpContent content) {
                body.append(content.content().toString(UTF_8));
            }
            ReferenceCountUtil.release(out);
        }
        channel.finishAndReleaseAll(); // rethrows any exception from a handler
        require(status != 0 && status < 500, "status " + status + ": " + body);
        require(status < 300 || backend.store.index() == indexBefore, "a failed request changed the store: " + body);
        if (body.indexOf("{") == 0) {
            require(
                    body.toString().lines().map(JsonParser::parseString).allMatch(JsonElement::isJsonObject),
                    "no JSON object: " + body);
        }
        if (hasBody && backend.proposed != null) {
            requireValue(form, backend.proposed);
        }
        return words[0] + " " + status + " " + body.substring(0, Math.min(body.length(), 16));
    }

    private static @Nullable Object nextOutbound(EmbeddedChannel channel) {
        channel.runPendingTasks();
        return channel.readOutbound();
    }

    private static void requireValue(String form, Request proposed) {
        Stream.of(form.split("[&;]", -1))
                .map(pair -> pair.split("=", 2))
                .filter(pair -> URLDecoder.decode(pair[0], ISO_8859_1).equals("value"))
                .findFirst()
                .map(pair -> pair.length == 1 ? "" : URLDecoder.decode(pair[1], ISO_8859_1))
                .ifPresent(value ->
                        require(proposed.getValBytes().toString(ISO_8859_1).equals(value), "another value was stored"));
    }

    private static Node node(Backend backend) {
        var member = FakeMember.of(null);
        return (Node) Proxy.newProxyInstance(
                Node.class.getClassLoader(),
                new Class<?>[] {Node.class},
                (_, method, arguments) -> switch (method.getName()) {
                    case "v2" -> backend;
                    case "release" -> Releases.OLDEST;
                    default -> method.invoke(member, arguments);
                });
    }

    /// A v2 backend that applies each write immediately.
    private static final class Backend implements V2Backend {
        final V2Store store = new V2Store();

        @Nullable
        Request proposed;

        @Override
        public V2Reader store() {
            return store;
        }

        @Override
        public void propose(Request request, Callback<V2Outcome> callback) {
            proposed = request;
            callback.onSuccess(store.apply(request, 0));
        }

        @Override
        public long appliedIndex() {
            return store.index();
        }

        @Override
        public long leaderId() {
            return 0;
        }

        @Override
        public Membership membership() {
            return new Membership(List.of(), Set.of(), null);
        }

        @Override
        public void hashPassword(String password, Callback<ByteString> callback) {
            callback.onError(Refusal.STOPPED);
        }

        @Override
        public void checkPassword(ByteString hash, String password, Callback<Boolean> callback) {
            callback.onError(Refusal.STOPPED);
        }
    }
}
