package dev.cetera.lab.sim.client;

import dev.cetera.api.Refusal;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.Trace;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.node.Callback;
import java.util.List;
import java.util.Random;

/// Requests a read index from random members. A client notices a stale read only if it reads the affected key; a probe
/// checks directly that the index covers every entry that any member had applied, and so may have acknowledged, before
/// the request. Every probe must complete, if only with an error from an isolated member. Confined to the simulation
/// thread.
public final class ReadProbes {
    private static final int PAUSE_MILLIS = 150;

    /// The deadline of a probe. A member times out a read at its next sweep after five seconds plus two election
    /// timeouts, and its clock may be slow.
    private static final long PROBE_TIMEOUT = 15 * EventQueue.SECOND;

    private final EventQueue eventQueue;
    private final Trace trace;
    private final Random random;
    private final List<Host> hosts;

    /// The highest index that any member has applied.
    private long maxAppliedIndex;

    private int successCount;
    private boolean stopped;

    /// Creates the probes.
    ///
    /// @param hosts a live view of all hosts
    public ReadProbes(EventQueue eventQueue, Trace trace, Random random, List<Host> hosts) {
        this.eventQueue = eventQueue;
        this.trace = trace;
        this.random = random;
        this.hosts = hosts;
    }

    public void start() {
        eventQueue.schedule((1 + random.nextInt(PAUSE_MILLIS)) * EventQueue.MILLISECOND, () -> {
            if (!stopped) {
                var up = hosts.stream().filter(Host::isUp).toList();
                if (!up.isEmpty()) {
                    var host = up.get(random.nextInt(up.size()));
                    host.schedule(host.incarnation(), 0, () -> sendProbe(host));
                }
                start();
            }
        });
    }

    /// Records a member's applied index after one of its steps.
    public void inspect(Host host) {
        maxAppliedIndex = Math.max(maxAppliedIndex, host.state().appliedIndex());
    }

    public void stop() {
        stopped = true;
    }

    /// Returns the number of successful probes.
    public int successCount() {
        return successCount;
    }

    private void sendProbe(Host host) {
        var probe = new Probe(host);
        host.engine().consensus().linearize(probe);
        eventQueue.schedule(PROBE_TIMEOUT, probe::checkCompleted);
    }

    private final class Probe implements Callback<Long> {
        private final Host host;
        private final int incarnation;
        private final long startNanos = eventQueue.now();
        private final long minIndex = maxAppliedIndex;
        private boolean completed;

        Probe(Host host) {
            this.host = host;
            this.incarnation = host.incarnation();
        }

        @Override
        public void onSuccess(Long index) {
            completed = true;
            successCount++;
            ReferenceLog.check(
                    index >= minIndex,
                    () -> host + " would read at " + index + ", and " + minIndex
                            + " was applied before the read began");
            ReferenceLog.check(
                    index <= host.state().appliedIndex(),
                    () -> host + " would read at " + index + ", and has applied "
                            + host.state().appliedIndex());
        }

        @Override
        public void onError(Refusal error) {
            completed = true;
            trace.add(host.name, "fails a ReadIndex request:", error.text());
        }

        /// Checks that the probe has completed, unless the member stopped or was paused.
        void checkCompleted() {
            boolean wasInterrupted = host.incarnation() != incarnation || host.scheduler.awakeSince() > startNanos;
            ReferenceLog.check(completed || wasInterrupted, () -> host + " never completes a linearizable read");
        }
    }
}
