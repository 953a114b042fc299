package dev.cetera.rpc.watch;

import dev.cetera.api.Refusal;
import dev.cetera.heap.HeapPlan;
import dev.cetera.loop.TimeSource;
import dev.cetera.mvcc.Changes;
import dev.cetera.rpc.Redirection;
import dev.cetera.watch.EventRing;
import dev.cetera.watch.HistorySource;
import dev.cetera.watch.StoreRead;
import dev.cetera.watch.WatchCounters;
import dev.cetera.watch.WatchHub;
import dev.cetera.watch.WatchLimits;
import dev.cetera.watch.WatchStream;
import io.grpc.Status;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The watch state machine, which has no thread or clock of its own. It owns the [WatchHub] and all watch calls, and
/// does a bounded amount of work in each [#runBatch]. [WatchLoop] drives it from a dedicated thread, and the simulator
/// in an order that it chooses.
///
/// Thread-safe for producers: the applier calls [#publish] and event loops submit commands, and neither blocks. The
/// inbox needs no bound, because each call has at most one request in it (the next is requested after the response) and
/// a few signals. [#runBatch] and [#endAllCalls] are confined to the driving thread.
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
    /// @param historyExecutor runs reads of history pages, at most [#MAX_CONCURRENT_PAGES] at a time, on any thread
    /// @param wake called by a producer after it has submitted work; must not block
    public record Environment(TimeSource time, Executor historyExecutor, Runnable wake, HeapPlan heapPlan) {
        public Environment(TimeSource time, Executor historyExecutor, Runnable wake) {
            this(time, historyExecutor, wake, HeapPlan.CURRENT);
        }
    }

    /// The maximum number of history pages read concurrently. These reads have lower priority than writes.
    static final int MAX_CONCURRENT_PAGES = 2;

    /// The size of history pages while streams take turns, or their unsent bytes exceed half of the budget.
    private static final long SMALL_PAGE_BYTES = 64 << 10;

    /// The minimum budget for previous values, which is enough for almost all revisions.
    private static final long MIN_PREV_KV_BUDGET_BYTES = 4 << 20;

    /// The maximum number of commands run between two dispatches from the ring.
    private static final int COMMANDS_PER_BATCH = 256;

    private static final long TICK_NANOS = 100_000_000L;

    /// The number of consecutive leaderless checks after which calls that require a leader end, as in etcd.
    private static final int MAX_CHECKS_WITHOUT_LEADER = 3;

    /// The number of abandoned calls that stay open, as they do in etcd. jetcd leaves one for each watch that it
    /// closes.
    static final int MAX_ABANDONED_CALLS = 256;

    private static final Status ABANDONED = Status.CANCELLED.withDescription("the client has closed the watch stream");

    private final EventRing ring;
    private final WatchContext context;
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
    private volatile boolean hasWatchers;

    /// The value of [WatchHub#firstNeededRevision] at the last turn. If it is now too high, watchers catch up from
    /// the store.
    private volatile long neededRevision;

    private volatile int waiterCount;

    // State confined to the dispatcher thread
    private final WatchHub hub;
    private final WatchHeaders headers;
    private final Set<WatchCall> calls = new LinkedHashSet<>();
    /// The calls that were given messages in this turn.
    private final List<WatchCall> callsToFlush = new ArrayList<>();

    private final WatchThrottle throttle;

    /// Calls that their clients have half-closed, and that have no watcher. The oldest is first.
    private final SequencedSet<WatchCall> abandonedCalls = new LinkedHashSet<>();

    private int pagesInFlight;
    private long nextTickNanos;
    private long nextLeaderCheckNanos;
    private long availableNanos;

    private long redirectedNanos;
    private int checksWithoutLeader;
    /// The value of [WatchContext#permissionsRevision] at which all watches were last authorized.
    private long authorizedRevision;

    /// Creates a dispatcher.
    ///
    /// @param ring an empty ring at the store's revision
    /// @param electionTimeoutNanos the interval between leader checks
    WatchDispatcher(
            EventRing ring,
            HistorySource store,
            WatchContext context,
            WatchLimits limits,
            long electionTimeoutNanos,
            Environment environment) {
        this.ring = ring;
        this.context = context;
        this.electionTimeoutNanos = electionTimeoutNanos;
        this.time = environment.time();
        this.historyReaders = environment.historyExecutor();
        this.wake = environment.wake();
        this.memory = new WatchMemory(environment.heapPlan(), counters, time);
        this.throttle = new WatchThrottle(memory);
        this.hub = new WatchHub(ring, store, limits, counters);
        this.headers = new WatchHeaders(context);
        this.nextTickNanos = time.nanos();
        this.nextLeaderCheckNanos = nextTickNanos + electionTimeoutNanos;
        this.availableNanos = nextTickNanos;
        this.redirectedNanos = nextTickNanos;
    }

    // Methods for the member

    /// Publishes the changes of the next revision, unless they contain no events. Only the applier may call this,
    /// after the revision is visible in the store and before the client receives its response.
    public void publish(Changes changes) {
        if (!changes.events().isEmpty()) {
            ring.append(changes);
            if (hasWatchers) {
                ring.trim(neededRevision);
                wake.run();
            } else {
                ring.trim(changes.revision());
            }
        }
    }

    /// Continues after `revision`, up to which watchers read from the store. Only the applier may call this.
    public void restart(long revision) {
        ring.reset(revision);
        wake.run();
    }

    public WatchMemory memory() {
        return memory;
    }

    /// Returns the number of calls that waited for memory at the last tick.
    public int waiterCount() {
        return waiterCount;
    }

    public WatchCounters counters() {
        return counters;
    }

    /// Stops accepting calls. The driving thread must then [#endAllCalls] the open ones. May be called from any
    /// thread.
    public void stop() {
        stopping = true;
        wake.run();
    }

    public boolean isStopping() {
        return stopping;
    }

    // Methods for calls, on any thread

    void open(WatchCall call) {
        execute(watchHub -> {
            calls.add(call);
            call.open(watchHub, time.nanos());
        });
    }

    /// Returns the bytes that have been sent to clients but not yet consumed.
    public long inFlightBytes() {
        return inFlightBytes.get();
    }

    /// Returns the counter behind [#inFlightBytes], which the calls update.
    AtomicLong inFlightBytesCounter() {
        return inFlightBytes;
    }

    void execute(Command command) {
        inbox.add(command);
        wake.run();
    }

    // Dispatcher thread methods

    /// See [WatchHub#rangeCount].
    public int ranges() {
        return hub.rangeCount();
    }

    /// See [WatchHub#pendingProgressRequests].
    public int pendingProgressRequests() {
        return hub.pendingProgressRequests();
    }

    byte[] header(long revision) {
        return headers.atRevision(revision);
    }

    void unregister(WatchCall call) {
        calls.remove(call);
        throttle.remove(call);
        abandonedCalls.remove(call);
    }

    void onAbandoned(WatchCall call) {
        abandonedCalls.add(call);
    }

    WatchThrottle throttle() {
        return throttle;
    }

    long nanos() {
        return time.nanos();
    }

    /// Flushes the call at the end of this turn.
    void flushLater(WatchCall call) {
        callsToFlush.add(call);
    }

    /// Does a bounded amount of each kind of pending work.
    ///
    /// @return whether there was any work
    /// @throws IOException if history cannot be read, in which case the member must stop
    public boolean runBatch() throws IOException {
        boolean didWork = false;
        for (int i = 0; i < COMMANDS_PER_BATCH; i++) {
            var command = inbox.poll();
            if (command == null) {
                break;
            }
            command.run(hub);
            didWork = true;
        }
        hasWatchers = hub.isWatched();
        long newestRevision = hub.newestRevision();
        reauthorizeIfNeeded();
        didWork |= hub.dispatch(newestRevision, prevKvBudget());
        neededRevision = hub.firstNeededRevision();
        didWork |= startPageReads();
        long now = time.nanos();
        if (now - nextTickNanos >= 0) {
            nextTickNanos = now + TICK_NANOS;
            hub.tick(now);
            checkLeader(now);
            redirectIfUnavailable(now);
            didWork |= throttle.resumeSmall();
            waiterCount = throttle.waiterCount();
            if (waiterCount > 0) {
                calls.forEach(WatchCall::updatePace);
                List.copyOf(calls).forEach(WatchCall::evictIfStalled);
            }
        }
        callsToFlush.forEach(WatchCall::flush);
        callsToFlush.clear();
        didWork |= throttle.resume(now);
        while (abandonedCalls.size() > MAX_ABANDONED_CALLS) {
            abandonedCalls.removeFirst().end(hub, ABANDONED);
        }
        return didWork;
    }

    /// Returns whether no work has arrived since the last idle turn.
    boolean isIdle() {
        return inbox.isEmpty() && (!hasWatchers || ring.newestRevision() == hub.dispatchedRevision()) && !stopping;
    }

    /// Returns how long the driving thread may sleep if no work arrives. Zero or negative if a tick is due.
    long idleWaitNanos() {
        long now = time.nanos();
        // Without calls, a tick has only the leader to check.
        return calls.isEmpty() ? Math.max(nextTickNanos - now, nextLeaderCheckNanos - now) : nextTickNanos - now;
    }

    /// Ends every call with "server stopped".
    public void endAllCalls() {
        stopping = true;
        List.copyOf(calls).forEach(call -> call.end(hub, Refusal.STOPPED.status()));
    }

    /// Reauthorizes all watches if permissions have changed. Must run after the revision to dispatch up to is fixed
    /// and before dispatching, so that an event applied after a revocation never reaches the user who lost access.
    private void reauthorizeIfNeeded() {
        long authRevision = context.permissionsRevision();
        if (authRevision != authorizedRevision) {
            authorizedRevision = authRevision;
            List.copyOf(calls).forEach(call -> call.reauthorize(hub));
        }
    }

    WatchHub hub() {
        return hub;
    }

    WatchContext context() {
        return context;
    }

    /// Returns the byte budget for previous values in the next responses.
    private long prevKvBudget() {
        return Math.max(MIN_PREV_KV_BUDGET_BYTES, memory.eventCapacityBytes() - inFlightBytes.get());
    }

    private @Nullable StoreRead nextPage() {
        boolean isMemoryShort = inFlightBytes.get() >= memory.eventLimitBytes() / 2 || throttle.isTakingTurns();
        return hub.nextCatchUp(isMemoryShort ? SMALL_PAGE_BYTES : Long.MAX_VALUE, prevKvBudget());
    }

    private boolean startPageReads() {
        boolean startedAny = false;
        while (pagesInFlight < MAX_CONCURRENT_PAGES) {
            var page = nextPage();
            if (page == null) {
                break;
            }
            pagesInFlight++;
            startedAny = true;
            historyReaders.execute(() -> read(page));
        }
        return startedAny;
    }

    /// A client may come back, or have no other member, so calls last longer as the fault does.
    private void redirectIfUnavailable(long now) throws IOException {
        if (!context.availability().isRedirecting()) {
            availableNanos = now;
            redirectedNanos = now;
            return;
        }
        long lifetimeNanos = Math.min((now - availableNanos + electionTimeoutNanos) / 5, 2 * electionTimeoutNanos);
        if (now - redirectedNanos <= lifetimeNanos) {
            return;
        }
        redirectedNanos = now;
        // All end together, because a connection gets GOAWAY only while it has none.
        var redirected = new ArrayList<WatchCall>();
        for (var call : calls) {
            if ((!call.requiresLeader() || checksWithoutLeader < MAX_CHECKS_WITHOUT_LEADER - 1)
                    && call.canRedirect(hub)) {
                redirected.add(call);
            }
        }
        for (var call : redirected) {
            context.availability().countRefusal();
            call.end(hub, Redirection.STATUS);
        }
    }

    private void checkLeader(long now) {
        if (now - nextLeaderCheckNanos < 0) {
            return;
        }
        nextLeaderCheckNanos = now + electionTimeoutNanos;
        checksWithoutLeader = context.hasLeader() ? 0 : checksWithoutLeader + 1;
        if (checksWithoutLeader >= MAX_CHECKS_WITHOUT_LEADER) {
            for (var call : List.copyOf(calls)) {
                if (call.requiresLeader()) {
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
        } catch (IOException | RuntimeException | Error error) {
            failure = error;
        }
        var error = failure;
        execute(watchHub -> {
            pagesInFlight--;
            if (error != null) {
                throw new IOException("cannot read history for watchers", error);
            }
            watchHub.onCatchUpRead(page);
        });
    }
}
