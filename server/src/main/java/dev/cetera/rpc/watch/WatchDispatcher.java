package dev.cetera.rpc.watch;

import dev.cetera.api.Refusal;
import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;
import dev.cetera.loop.TimeSource;
import dev.cetera.mvcc.Changes;
import dev.cetera.watch.EventRing;
import dev.cetera.watch.HistorySource;
import dev.cetera.watch.StoreRead;
import dev.cetera.watch.WatchCounters;
import dev.cetera.watch.WatchHub;
import dev.cetera.watch.WatchLimits;
import dev.cetera.watch.WatchStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The watch state machine, which has no thread or clock of its own. It owns the [WatchHub] and all watch calls, and
/// does a bounded amount of work in each [#turn]. [WatchLoop] drives it from a dedicated thread, and the simulator in
/// an order that it chooses.
///
/// Thread-safe for producers: the applier calls [#publish] and event loops submit commands, and neither blocks. The
/// inbox needs no bound, because each call has at most one request in it (the next is requested after the response) and
/// a few signals. [#turn] and [#end] are confined to the driving thread.
public final class WatchDispatcher {
    /// A command for the hub.
    interface Command {
        void run(WatchHub hub) throws IOException;
    }

    /// A command that concerns one open stream.
    interface StreamCommand {
        void run(WatchHub hub, WatchStream stream) throws IOException;
    }

    /// The dispatcher's dependencies.
    ///
    /// @param past runs reads of history pages, at most [#MAX_CONCURRENT_PAGES] at a time, on any thread
    /// @param wake called by a producer after it has submitted work; must not block
    public record Environment(TimeSource time, Executor past, Runnable wake) {}

    /// The maximum number of history pages read concurrently. These reads have lower priority than writes.
    static final int MAX_CONCURRENT_PAGES = 2;

    /// The unsent bytes of all clients above which history is read in small pages.
    private static final long SMALL_PAGE_THRESHOLD_BYTES = HeapPlan.CURRENT.bytes(Budget.UNREAD_EVENTS) / 2;

    private static final long SMALL_PAGE_BYTES = 64 << 10;

    /// The minimum budget for previous values, which is enough for almost all revisions.
    private static final long MIN_PREV_KV_BUDGET_BYTES = 4 << 20;

    /// The maximum number of commands run between two dispatches from the ring.
    private static final int COMMANDS_PER_TURN = 256;

    private static final long TICK_NANOS = 100_000_000L;

    /// The number of consecutive leaderless checks after which calls that require a leader end, as in etcd.
    private static final int CHECKS_WITHOUT_LEADER = 3;

    private final EventRing ring;
    private final WatchContext member;
    private final long electionTimeoutNanos;
    private final TimeSource time;
    private final Executor historyReaders;
    private final Runnable wake;
    private final WatchCounters counters = new WatchCounters();
    private final AtomicLong inFlightBytes = new AtomicLong();
    private final WatchMemory memory;
    private final Queue<Command> inbox = new ConcurrentLinkedQueue<>();
    private volatile boolean stopping;

    /// Whether there are any watchers. A turn writes this before it reads the ring, and the applier reads it after
    /// writing the ring. An append that skips the wakeup is therefore seen by the turn that sets the flag; while it
    /// is unset, the next regular turn is soon enough.
    private volatile boolean watched;

    /// The value of [WatchHub#needed] at the last turn. If it is now too high, watchers catch up from the store.
    private volatile long needed;

    // State confined to the dispatcher thread
    private final WatchHub hub;
    private final WatchHeaders headers;
    private final Set<WatchCall> calls = new LinkedHashSet<>();
    /// The calls that were given messages in this turn.
    private final List<WatchCall> toFlush = new ArrayList<>();
    /// Calls that were sent nothing because unread events filled their budget.
    private final Set<WatchCall> throttled = new LinkedHashSet<>();
    /// Calls that have been sent a part of a response, but not its end.
    private final Set<WatchCall> transferring = new LinkedHashSet<>();

    private int pagesInFlight;
    private long nextTickNanos;
    private long nextLeaderCheckNanos;
    private int checksWithoutLeader;
    /// The value of [WatchContext#rightsMoment] at which all watches were last authorized.
    private long authorizedAt;

    /// Creates a dispatcher.
    ///
    /// @param ring an empty ring at the store's revision
    /// @param electionTimeoutNanos the interval between leader checks
    WatchDispatcher(
            EventRing ring,
            HistorySource store,
            WatchContext member,
            WatchLimits limits,
            long electionTimeoutNanos,
            Environment environment) {
        this.ring = ring;
        this.member = member;
        this.electionTimeoutNanos = electionTimeoutNanos;
        this.time = environment.time();
        this.historyReaders = environment.past();
        this.wake = environment.wake();
        this.memory = new WatchMemory(HeapPlan.CURRENT, counters, time);
        this.hub = new WatchHub(ring, store, limits, counters);
        this.headers = new WatchHeaders(member);
        this.nextTickNanos = time.nanos();
        this.nextLeaderCheckNanos = nextTickNanos + electionTimeoutNanos;
    }

    // Methods for the member

    /// Publishes the changes of the next revision, unless they contain no events. Only the applier may call this,
    /// after the revision is visible in the store and before the client receives its response.
    public void publish(Changes changes) {
        if (!changes.events().isEmpty()) {
            ring.append(changes);
            if (watched) {
                ring.trim(needed);
                wake.run();
            } else {
                ring.trim(changes.revision());
            }
        }
    }

    /// Continues after `revision`, up to which watchers read from the store. Only the applier may call this.
    public void restart(long revision) {
        ring.restart(revision);
        wake.run();
    }

    public WatchMemory memory() {
        return memory;
    }

    public WatchCounters counters() {
        return counters;
    }

    /// Stops accepting calls. The driving thread must then [#end] the open ones. May be called from any thread.
    public void stop() {
        stopping = true;
        wake.run();
    }

    public boolean isStopping() {
        return stopping;
    }

    // Methods for calls, on any thread

    void open(WatchCall call) {
        execute(target -> {
            calls.add(call);
            call.open(target, time.nanos());
        });
    }

    /// Returns the bytes that have been sent to clients but not yet consumed.
    public long bytesOnTheWay() {
        return inFlightBytes.get();
    }

    /// Returns the counter behind [#bytesOnTheWay], which the calls update.
    AtomicLong onTheWay() {
        return inFlightBytes;
    }

    void execute(Command command) {
        inbox.add(command);
        wake.run();
    }

    // Dispatcher thread methods

    /// See [WatchHub#ranges].
    public int ranges() {
        return hub.ranges();
    }

    /// See [WatchHub#asking].
    public int asking() {
        return hub.asking();
    }

    byte[] header(long revision) {
        return headers.at(revision);
    }

    void forget(WatchCall call) {
        calls.remove(call);
        throttled.remove(call);
        transferring.remove(call);
    }

    /// Runs [WatchCall#checkTransfer] at each tick from now on, and returns the current time.
    long beginTransfer(WatchCall call) {
        transferring.add(call);
        return time.nanos();
    }

    void endTransfer(WatchCall call) {
        transferring.remove(call);
    }

    /// Notifies the call that it is ready once unread events fit their budget again.
    void throttle(WatchCall call) {
        throttled.add(call);
    }

    /// Flushes the call at the end of this turn.
    void flushLater(WatchCall call) {
        toFlush.add(call);
    }

    /// Does a bounded amount of each kind of pending work.
    ///
    /// @return whether there was any work
    /// @throws IOException if history cannot be read, in which case the member must stop
    public boolean turn() throws IOException {
        boolean worked = false;
        for (int i = 0; i < COMMANDS_PER_TURN; i++) {
            var command = inbox.poll();
            if (command == null) {
                break;
            }
            command.run(hub);
            worked = true;
        }
        watched = hub.isWatched();
        long newest = hub.newest();
        reauthorizeIfNeeded();
        worked |= hub.dispatch(newest, prevKvBudget());
        needed = hub.needed();
        worked |= startPageReads();
        long now = time.nanos();
        if (now - nextTickNanos >= 0) {
            nextTickNanos = now + TICK_NANOS;
            hub.tick(now);
            checkLeader(now);
            List.copyOf(transferring).forEach(call -> call.checkTransfer(hub, now));
            if (memory.isFull()) {
                calls.forEach(WatchCall::evictIfStalled);
            }
        }
        if (!throttled.isEmpty() && !memory.isFull()) {
            throttled.forEach(WatchCall::onReady);
            throttled.clear();
            worked = true;
        }
        toFlush.forEach(WatchCall::flush);
        toFlush.clear();
        return worked;
    }

    /// Returns whether no work has arrived since the last idle turn.
    boolean isIdle() {
        return inbox.isEmpty() && (!watched || ring.newest() == hub.dispatched()) && !stopping;
    }

    /// Returns how long the driving thread may sleep if no work arrives. Zero or negative if a tick is due.
    long restNanos() {
        long now = time.nanos();
        // Without calls, a tick has only the leader to check.
        return calls.isEmpty() ? Math.max(nextTickNanos - now, nextLeaderCheckNanos - now) : nextTickNanos - now;
    }

    /// Ends every call with "server stopped".
    public void end() {
        stopping = true;
        List.copyOf(calls).forEach(call -> call.end(hub, Refusal.STOPPED.status()));
    }

    /// Reauthorizes all watches if permissions have changed. Must run after the revision to dispatch up to is fixed
    /// and before dispatching, so that an event applied after a revocation never reaches the user who lost access.
    private void reauthorizeIfNeeded() {
        long authRevision = member.rightsMoment();
        if (authRevision != authorizedAt) {
            authorizedAt = authRevision;
            List.copyOf(calls).forEach(call -> call.reauthorize(hub));
        }
    }

    WatchContext member() {
        return member;
    }

    /// Returns the byte budget for previous values in the next responses.
    private long prevKvBudget() {
        return Math.max(MIN_PREV_KV_BUDGET_BYTES, memory.eventCapacityBytes() - inFlightBytes.get());
    }

    private @Nullable StoreRead nextPage() {
        long bytes = inFlightBytes.get() < SMALL_PAGE_THRESHOLD_BYTES ? Long.MAX_VALUE : SMALL_PAGE_BYTES;
        return hub.nextCatchUp(bytes, prevKvBudget());
    }

    private boolean startPageReads() {
        boolean any = false;
        while (pagesInFlight < MAX_CONCURRENT_PAGES) {
            var page = nextPage();
            if (page == null) {
                break;
            }
            pagesInFlight++;
            any = true;
            historyReaders.execute(() -> read(page));
        }
        return any;
    }

    private void checkLeader(long now) {
        if (now - nextLeaderCheckNanos < 0) {
            return;
        }
        nextLeaderCheckNanos = now + electionTimeoutNanos;
        checksWithoutLeader = member.hasLeader() ? 0 : checksWithoutLeader + 1;
        if (checksWithoutLeader >= CHECKS_WITHOUT_LEADER) {
            for (var call : List.copyOf(calls)) {
                if (call.needsLeader()) {
                    call.end(hub, Refusal.NO_LEADER.status());
                }
            }
        }
    }

    // History reader threads

    private void read(StoreRead page) {
        @Nullable Throwable failure = null;
        try {
            page.read();
        } catch (IOException | RuntimeException | Error broken) {
            failure = broken;
        }
        var broken = failure;
        execute(target -> {
            pagesInFlight--;
            if (broken != null) {
                throw new IOException("cannot read history for watchers", broken);
            }
            target.caughtUp(page);
        });
    }
}
