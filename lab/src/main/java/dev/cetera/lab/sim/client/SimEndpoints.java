package dev.cetera.lab.sim.client;

import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.Trace;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.rpc.SimChannel;
import dev.cetera.lab.workload.Endpoint;
import dev.cetera.lab.workload.Endpoints;
import io.grpc.Channel;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// The client endpoints of all simulated hosts. Confined to the simulation thread.
public final class SimEndpoints implements Endpoints {
    private final EventQueue eventQueue;
    private final Trace trace;
    private final Random random;
    private final Map<Host, SimChannel> channels = new LinkedHashMap<>();
    private UnaryOperator<Channel> rootWrapper = UnaryOperator.identity();

    public SimEndpoints(EventQueue eventQueue, Trace trace, Random random) {
        this.eventQueue = eventQueue;
        this.trace = trace;
        this.random = random;
    }

    public void add(Host host) {
        channels.put(host, new SimChannel(host.name, host, eventQueue, trace, new Random(random.nextLong())));
    }

    /// Sets the wrapper that authenticates operators' channels as root.
    public void setRootWrapper(UnaryOperator<Channel> wrapper) {
        rootWrapper = wrapper;
    }

    public Channel asRoot(Host host) {
        return rootWrapper.apply(channelTo(host));
    }

    public SimChannel channelTo(Host host) {
        return Objects.requireNonNull(channels.get(host));
    }

    /// Returns a random endpoint, usually of a serving member but occasionally of any host.
    @Override
    public @Nullable Endpoint pick(Random endpointRandom) {
        var candidates = new ArrayList<Host>();
        boolean includeNonServing = endpointRandom.nextInt(20) == 0;
        for (var host : channels.keySet()) {
            if (!host.isPermanentlyStopped() && (includeNonServing || host.services() != null)) {
                candidates.add(host);
            }
        }
        if (candidates.isEmpty()) {
            return null;
        }
        var host = candidates.get(endpointRandom.nextInt(candidates.size()));
        return new Endpoint(host.name, channelTo(host));
    }

    public void heal() {
        channels.values().forEach(SimChannel::heal);
    }

    /// Returns the number of broken calls.
    public int brokenCalls() {
        return channels.values().stream().mapToInt(SimChannel::brokenCalls).sum();
    }
}
