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
    private final LongSupplier nanoClock;
    private volatile List<Rule> rules = List.of();
    private volatile Map<ByteString, PrefixSize> prefixSizes = Map.of();
    private volatile Map<ByteString, V2PrefixSize> v2Sizes = Map.of();

    /// Creates an interceptor without limits. It must receive the store's changes before it is given any.
    public LimitInterceptor(Node node, KeySizes sizes, LongSupplier nanoClock) {
        this.node = node;
        this.sizes = sizes;
        this.nanoClock = nanoClock;
    }

    /// Replaces the limits. Those that stay keep their state. A new prefix counts as empty until [#refresh].
    void setLimits(List<Limit> limits) {
        var newPrefixSizes = new HashMap<ByteString, PrefixSize>();
        var newV2Sizes = new HashMap<ByteString, V2PrefixSize>();
        for (var limit : limits) {
            if (limit.kind().isQuota()) {
                newPrefixSizes.computeIfAbsent(
                        limit.scope().prefix(),
                        prefix -> prefixSizes.getOrDefault(prefix, new PrefixSize(prefix, sizes)));
                newV2Sizes.computeIfAbsent(
                        limit.scope().prefix(), prefix -> v2Sizes.getOrDefault(prefix, new V2PrefixSize(prefix)));
            }
        }
        var newRules = new ArrayList<Rule>();
        for (var limit : limits) {
            newRules.add(rules.stream()
                    .filter(rule -> rule.limit().equals(limit))
                    .findFirst()
                    .orElseGet(() -> newRule(limit, newPrefixSizes, newV2Sizes)));
        }
        prefixSizes = Map.copyOf(newPrefixSizes);
        v2Sizes = Map.copyOf(newV2Sizes);
        rules = List.copyOf(newRules);
    }

    private Rule newRule(
            Limit limit, Map<ByteString, PrefixSize> newPrefixSizes, Map<ByteString, V2PrefixSize> newV2Sizes) {
        return switch (limit.kind()) {
            case MAX_BYTES, MAX_KEYS ->
                new Rule.Quota(
                        limit,
                        new LongAdder(),
                        Objects.requireNonNull(newPrefixSizes.get(limit.scope().prefix())),
                        Objects.requireNonNull(newV2Sizes.get(limit.scope().prefix())));
            case WRITES ->
                new Rule.WriteRate(limit, new LongAdder(), new TokenBucket(limit.max(), nanoClock.getAsLong()));
            case READ_BYTES ->
                new Rule.ReadRate(limit, new LongAdder(), new TokenBucket(limit.max(), nanoClock.getAsLong()));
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
        var currentRules = rules;
        // A caller without permission gets that error: it must neither learn about keys nor use up a rate.
        if (currentRules.isEmpty()
                || (node.isAuthEnabled() && !node.asCaller(request.caller()).permits(request.message()))) {
            return null;
        }
        return admit(currentRules, request.client(), demand(request));
    }

    @Override
    public @Nullable Status admitV2(V2KeyRequest request) {
        return admit(
                rules,
                request.client(),
                new Demand(request.v3Equivalent(), node.v2().store().sizes()::sizeOf));
    }

    private Demand demand(ClientRequest request) {
        return new Demand(request.message(), key -> sizes.currentSize(key.toByteArray()));
    }

    private @Nullable Status admit(List<Rule> currentRules, Client client, Demand demand) {
        long now = nanoClock.getAsLong();
        for (var rule : currentRules) {
            if (rule.limit().scope().includes(client) && rule.rejects(demand, now)) {
                rule.refusals().increment();
                return Status.RESOURCE_EXHAUSTED.withDescription(Refusal.LIMIT_EXCEEDED + rule.limit());
            }
        }
        for (var rule : currentRules) {
            if (rule.limit().scope().includes(client)) {
                rule.onAdmitted(demand, now);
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
                rate.charge(request, nanoClock);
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
    public void v2NodeSent(Client client, V2Node sentNode) {
        for (var rule : rules) {
            if (rule instanceof Rule.ReadRate(var limit, var _, var bucket)
                    && limit.scope().includes(client)
                    && V2Sizes.key(sentNode.key()).startsWith(limit.scope().prefix())) {
                bucket.take(V2Sizes.of(sentNode), nanoClock.getAsLong());
            }
        }
    }

    @Override
    public void accept(Changes changes) {
        prefixSizes.values().forEach(size -> size.accept(changes));
    }

    @Override
    public void onResync(long revision) {
        prefixSizes.values().forEach(size -> size.onResync(revision));
    }

    public List<LimitMetrics.Usage> usages() {
        long now = nanoClock.getAsLong();
        return rules.stream()
                .map(rule -> new LimitMetrics.Usage(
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
