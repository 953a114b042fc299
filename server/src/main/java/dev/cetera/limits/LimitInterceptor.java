package dev.cetera.limits;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.golang.GoStrconv;
import dev.cetera.metrics.LimitMetrics;
import dev.cetera.mvcc.ChangeListener;
import dev.cetera.mvcc.Changes;
import dev.cetera.mvcc.KeySizes;
import dev.cetera.node.Node;
import dev.cetera.rpc.call.Client;
import dev.cetera.rpc.call.ClientRequest;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.rpc.call.V2KeyRequest;
import dev.cetera.v2.V2Event;
import dev.cetera.v2.V2Node;
import dev.cetera.v2.V2Sizes;
import io.grpc.Status;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Refuses the requests that exceed a limit. Thread-safe, except that one thread at a time may change the limits.
public final class LimitInterceptor implements RequestInterceptor, ChangeListener {
    private final Node node;
    private final KeySizes sizes;
    private final LongSupplier nanos;
    private volatile List<Rule> rules = List.of();
    private volatile Map<ByteString, PrefixSize> prefixSizes = Map.of();
    private volatile Map<ByteString, V2PrefixSize> v2Sizes = Map.of();

    /// Creates an interceptor without limits. It must receive the store's changes before it is given any.
    public LimitInterceptor(Node node, KeySizes sizes, LongSupplier nanos) {
        this.node = node;
        this.sizes = sizes;
        this.nanos = nanos;
    }

    /// Replaces the limits. Those that stay keep their state. A new prefix counts as empty until [#refresh].
    void set(List<Limit> limits) {
        var tracked = new HashMap<ByteString, PrefixSize>();
        var trackedV2 = new HashMap<ByteString, V2PrefixSize>();
        for (var limit : limits) {
            if (limit.kind().isQuota()) {
                tracked.computeIfAbsent(
                        limit.scope().prefix(),
                        prefix -> prefixSizes.getOrDefault(prefix, new PrefixSize(prefix, sizes)));
                trackedV2.computeIfAbsent(
                        limit.scope().prefix(), prefix -> v2Sizes.getOrDefault(prefix, new V2PrefixSize(prefix)));
            }
        }
        var updated = new ArrayList<Rule>();
        for (var limit : limits) {
            updated.add(rules.stream()
                    .filter(rule -> rule.limit().equals(limit))
                    .findFirst()
                    .orElseGet(() -> newRule(limit, tracked, trackedV2)));
        }
        prefixSizes = Map.copyOf(tracked);
        v2Sizes = Map.copyOf(trackedV2);
        rules = List.copyOf(updated);
    }

    private Rule newRule(Limit limit, Map<ByteString, PrefixSize> tracked, Map<ByteString, V2PrefixSize> trackedV2) {
        return switch (limit.kind()) {
            case MAX_BYTES, MAX_KEYS ->
                new Rule.Quota(
                        limit,
                        new LongAdder(),
                        Objects.requireNonNull(tracked.get(limit.scope().prefix())),
                        Objects.requireNonNull(trackedV2.get(limit.scope().prefix())));
            case WRITES -> new Rule.WriteRate(limit, new LongAdder(), new TokenBucket(limit.max(), nanos.getAsLong()));
            case READ_BYTES ->
                new Rule.ReadRate(limit, new LongAdder(), new TokenBucket(limit.max(), nanos.getAsLong()));
        };
    }

    /// Measures the prefixes that are new, or whose keys a snapshot has replaced, and v2 keys that have changed.
    void refresh(BooleanSupplier cancelled) throws IOException {
        v2Sizes.values().forEach(size -> size.refresh(node.v2().store()));
        for (var size : prefixSizes.values()) {
            size.refresh(cancelled);
        }
    }

    @Override
    public @Nullable Status admit(ClientRequest request) {
        var current = rules;
        // A caller without permission gets that error: it must neither learn about keys nor use up a rate.
        if (current.isEmpty() || (node.asksWho() && !node.as(request.caller()).permits(request.message()))) {
            return null;
        }
        return admit(current, request.client(), demand(request));
    }

    @Override
    public @Nullable Status admitV2(V2KeyRequest request) {
        return admit(
                rules,
                request.client(),
                new Demand(request.equivalent(), node.v2().store().sizes()::current));
    }

    private Demand demand(ClientRequest request) {
        return new Demand(request.message(), key -> sizes.current(key.toByteArray()));
    }

    private @Nullable Status admit(List<Rule> current, Client client, Demand demand) {
        long now = nanos.getAsLong();
        for (var rule : current) {
            if (rule.limit().scope().includes(client) && rule.refuses(demand, now)) {
                rule.refusals().increment();
                return Status.RESOURCE_EXHAUSTED.withDescription(Refusal.LIMIT_EXCEEDED + rule.limit());
            }
        }
        for (var rule : current) {
            if (rule.limit().scope().includes(client)) {
                rule.admitted(demand, now);
            }
        }
        return null;
    }

    @Override
    public void completed(ClientRequest request) {
        for (var rule : rules) {
            if (rule instanceof Rule.ReadRate rate
                    && rate.limit().scope().includes(request.client())
                    && demand(request).reads(rate.limit().scope())) {
                rate.charge(request, nanos);
            }
        }
    }

    @Override
    public void v2KeyCompleted(V2KeyRequest request, long elapsedNanos, @Nullable V2Event change) {
        if (change != null) {
            v2Sizes.values().forEach(size -> size.accept(change));
        }
    }

    @Override
    public void v2NodeSent(Client client, V2Node sent) {
        for (var rule : rules) {
            if (rule instanceof Rule.ReadRate(var limit, var _, var bucket)
                    && limit.scope().includes(client)
                    && V2Sizes.key(sent.key()).startsWith(limit.scope().prefix())) {
                bucket.take(V2Sizes.of(sent), nanos.getAsLong());
            }
        }
    }

    @Override
    public void accept(Changes changes) {
        prefixSizes.values().forEach(size -> size.accept(changes));
    }

    @Override
    public void restart(long revision) {
        prefixSizes.values().forEach(size -> size.restart(revision));
    }

    public List<LimitMetrics.Use> uses() {
        long now = nanos.getAsLong();
        return rules.stream()
                .map(rule -> new LimitMetrics.Use(
                        rule.limit().kind().field,
                        GoStrconv.escape(rule.limit().scope().prefix()),
                        rule.limit().scope().user(),
                        rule.limit().scope().address(),
                        rule.used(now),
                        rule.limit().max(),
                        rule.refusals().sum()))
                .toList();
    }
}
