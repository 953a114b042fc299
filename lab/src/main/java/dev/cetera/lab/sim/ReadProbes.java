package dev.cetera.lab.sim;

import dev.cetera.api.Refusal;
import dev.cetera.node.Callback;
import java.util.List;
import java.util.Random;

/// Asks members at random up to where a linearizable read would see. A client would notice a read that misses
/// something only if it asked for just that key; here every entry that anybody had applied, and so may have
/// acknowledged, before the question must be behind the answer. And there must be one: also who asks a member that
/// is cut off is told so after a while. Confined.
final class ReadProbes {
    private static final int PAUSE_MILLIS = 150;

    /// A member gives up on a reader after five seconds and two elections, when it looks for such the next time;
    /// and its clock may be slow.
    private static final long TOLD_WITHIN = 8 * EventQueue.SECOND;

    private final EventQueue eventQueue;
    private final Trace trace;
    private final Random random;
    private final List<Host> hosts;

    /// The newest entry that any member has applied.
    private long applied;

    private int answered;
    private boolean over;

    /// @param hosts all there are, also later
    ReadProbes(EventQueue eventQueue, Trace trace, Random random, List<Host> hosts) {
        this.eventQueue = eventQueue;
        this.trace = trace;
        this.random = random;
        this.hosts = hosts;
    }

    void begin() {
        eventQueue.in((1 + random.nextInt(PAUSE_MILLIS)) * EventQueue.MILLISECOND, () -> {
            if (!over) {
                var up = hosts.stream().filter(Host::isUp).toList();
                if (!up.isEmpty()) {
                    var host = up.get(random.nextInt(up.size()));
                    host.soon(host.life(), 0, () -> ask(host));
                }
                begin();
            }
        });
    }

    /// A member has done something.
    void look(Host host) {
        applied = Math.max(applied, host.engine().appliedIndex());
    }

    void end() {
        over = true;
    }

    /// How many were answered.
    int answered() {
        return answered;
    }

    private void ask(Host host) {
        var probe = new Probe(host);
        host.engine().linearize(probe);
        eventQueue.in(TOLD_WITHIN, probe::requireEnd);
    }

    private final class Probe implements Callback<Long> {
        private final Host host;
        private final int life;
        private final long begun = eventQueue.now();
        private final long least = applied;
        private boolean told;

        Probe(Host host) {
            this.host = host;
            this.life = host.life();
        }

        @Override
        public void done(Long index) {
            told = true;
            answered++;
            ReferenceLog.check(
                    index >= least,
                    () -> host + " would read at " + index + ", and " + least + " was applied before the read began");
            ReferenceLog.check(
                    index <= host.engine().appliedIndex(),
                    () -> host + " would read at " + index + ", and has applied "
                            + host.engine().appliedIndex());
        }

        @Override
        public void refused(Refusal why) {
            told = true;
            trace.add(host.name, "refuses to say where to read:", why.text());
        }

        /// Nothing can be told by a member that has died, or in time by one that was paused.
        void requireEnd() {
            boolean hasAnExcuse = host.life() != life || host.awakeSince() > begun;
            ReferenceLog.check(told || hasAnExcuse, () -> host + " lets a reader wait for ever");
        }
    }
}
