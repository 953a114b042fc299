package dev.cetera.rpc.watch;

import dev.cetera.api.Refusal;
import dev.cetera.loop.TimeSource;
import dev.cetera.mvcc.Changes;
import dev.cetera.watch.CatchUp;
import dev.cetera.watch.EventRing;
import dev.cetera.watch.HistorySource;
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
    /// @param past runs reads of history pages, at most [#PAGES_AT_ONCE] at a time, on any thread
    /// @param wake called by a producer after it has submitted work; must not block
    public record Environment(TimeSource time, Executor past, Runnable wake) {}

    /// Pages read at once. They are work of lesser urgency than any put.
    static final int PAGES_AT_ONCE = 2;

    /// When clients have not taken so much, a share of the heap, they are given the past in small pages.
    private static final long MUCH_ON_THE_WAY = Runtime.getRuntime().maxMemory() / 16;

    private static final long SMALL_PAGE_BYTES = 64 << 10;

    /// Beyond this, a share of the heap, nobody is given a revision with many previous values.
    private static final long MOST_ON_THE_WAY = Runtime.getRuntime().maxMemory() / 4;

    /// For those that have few, as almost all do.
    private static final long LEAST_ROOM = 4 << 20;

    /// So often somebody who needs more gets it all the same: what others leave unread may stay for long.
    private static final long EXCEPTIONS_APART_NANOS = 60_000_000_000L;

    /// Commands between two looks at the ring.
    private static final int COMMANDS_PER_TURN = 256;

    private static final long TICK_NANOS = 100_000_000L;

    /// Checks in a row without a leader after which calls that need one end, as in etcd.
    private static final int CHECKS_WITHOUT_LEADER = 3;

    private final EventRing ring;
    private final WatchContext member;
    private final long electionTimeoutNanos;
    private final TimeSource time;
    private final Executor past;
    private final Runnable wake;
    private final WatchCounters counters = new WatchCounters();
    private final AtomicLong onTheWay = new AtomicLong();
    private final WatchMemory memory;
    private final Queue<Command> inbox = new ConcurrentLinkedQueue<>();
    private volatile boolean stopping;

    /// Whether anybody waits for events. Written before a turn looks at the ring, and read after the ring was
    /// written: what is appended unseen is found by the turn that begins to care, the next turn of all is soon
    /// enough otherwise.
    private volatile boolean watched;

    /// [WatchHub#needed] as of the last turn. Where it is too high by now, watchers read from the store.
    private volatile long needed;

    // ---- whoever turns it only ----
    private final WatchHub hub;
    private final WatchHeaders headers;
    private final Set<WatchCall> calls = new LinkedHashSet<>();
    /// Those that were given something to send in this turn.
    private final List<WatchCall> toFlush = new ArrayList<>();
    /// Calls that were sent nothing because unread events filled their budget.
    private final Set<WatchCall> throttled = new LinkedHashSet<>();

    private int pagesOut;
    private long nextTickNanos;
    private long nextLeaderCheckNanos;
    private long nextExceptionNanos;
    private int checksWithoutLeader;
    /// The rights under which all watches were last looked at.
    private long judgedAt;

    /// @param ring                 empty, at the store's revision
    /// @param electionTimeoutNanos between two looks for a leader
    WatchDispatcher(
            EventRing ring,
            HistorySource store,
            WatchContext member,
            WatchLimits limits,
            long electionTimeoutNanos,
            Environment around) {
        this.ring = ring;
        this.member = member;
        this.electionTimeoutNanos = electionTimeoutNanos;
        this.time = around.time();
        this.past = around.past();
        this.wake = around.wake();
        this.memory = new WatchMemory(Runtime.getRuntime().maxMemory(), counters, time);
        this.hub = new WatchHub(ring, store, limits, counters);
        this.headers = new WatchHeaders(member);
        this.nextTickNanos = time.nanos();
        this.nextExceptionNanos = nextTickNanos;
        this.nextLeaderCheckNanos = nextTickNanos + electionTimeoutNanos;
    }

    // ---- the member ----

    /// Takes over the changes of the next revision; changes without events (nothing happened) are passed over.
    /// Applier only. Call it when the store shows the revision and before the client is answered.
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

    /// The store's content has been replaced as a whole and now stands at `revision`. Applier only.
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

    /// Opens no more calls; whoever turns it is to [#end] those that there are. Any thread.
    public void stop() {
        stopping = true;
        wake.run();
    }

    public boolean isStopping() {
        return stopping;
    }

    // ---- calls, on any thread ----

    void open(WatchCall call) {
        execute(target -> {
            calls.add(call);
            call.open(target, time.nanos());
        });
    }

    /// Bytes that clients have been sent and have not taken yet.
    public long bytesOnTheWay() {
        return onTheWay.get();
    }

    /// Where calls count them.
    AtomicLong onTheWay() {
        return onTheWay;
    }

    void execute(Command command) {
        inbox.add(command);
        wake.run();
    }

    // ---- whoever turns it ----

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
    }

    /// Tells the call that it is ready as soon as unread events fit their budget again.
    void throttle(WatchCall call) {
        throttled.add(call);
    }

    /// At the end of the turn.
    void flushLater(WatchCall call) {
        toFlush.add(call);
    }

    /// Does a little of everything there is to do.
    ///
    /// @return whether there was anything
    /// @throws IOException when the past can't be read; the member must stop then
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
        judgeAgainIfNeedBe();
        worked |= hub.dispatch(newest, room());
        needed = hub.needed();
        worked |= sendOutPages();
        long now = time.nanos();
        if (now - nextTickNanos >= 0) {
            nextTickNanos = now + TICK_NANOS;
            hub.tick(now);
            checkLeader(now);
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

    /// Whether nothing has been brought since the last turn that found nothing to do.
    boolean isIdle() {
        return inbox.isEmpty() && (!watched || ring.newest() == hub.dispatched()) && !stopping;
    }

    /// How long it may rest at most, when nothing is brought meanwhile. Not positive when it may not.
    long restNanos() {
        return nextTickNanos - time.nanos();
    }

    /// Ends every call with "server stopped".
    public void end() {
        stopping = true;
        List.copyOf(calls).forEach(call -> call.end(hub, Refusal.STOPPED.status()));
    }

    /// Before anything is dispatched, and after it was settled up to where: an event that was applied after rights
    /// were taken is not given to those who had them.
    private void judgeAgainIfNeedBe() {
        long moment = member.rightsMoment();
        if (moment != judgedAt) {
            judgedAt = moment;
            List.copyOf(calls).forEach(call -> call.judgeAgain(hub));
        }
    }

    WatchContext member() {
        return member;
    }

    /// For previous values in what is sent next.
    private long room() {
        return Math.max(LEAST_ROOM, MOST_ON_THE_WAY - onTheWay.get());
    }

    private @Nullable CatchUp nextPage() {
        long bytes = onTheWay.get() < MUCH_ON_THE_WAY ? Long.MAX_VALUE : SMALL_PAGE_BYTES;
        var page = hub.nextCatchUp(bytes, room());
        long now = time.nanos();
        if (page != null || now - nextExceptionNanos < 0) {
            return page;
        }
        var exception = hub.nextCatchUp(bytes, Long.MAX_VALUE);
        nextExceptionNanos = exception == null ? now : now + EXCEPTIONS_APART_NANOS;
        return exception;
    }

    private boolean sendOutPages() {
        boolean any = false;
        while (pagesOut < PAGES_AT_ONCE) {
            var page = nextPage();
            if (page == null) {
                break;
            }
            pagesOut++;
            any = true;
            past.execute(() -> read(page));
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

    // ---- where pages are read ----

    private void read(CatchUp page) {
        @Nullable Throwable failure = null;
        try {
            page.read();
        } catch (IOException | RuntimeException | Error broken) {
            failure = broken;
        }
        var broken = failure;
        execute(target -> {
            pagesOut--;
            if (broken != null) {
                throw new IOException("cannot read history for watchers", broken);
            }
            target.caughtUp(page);
        });
    }
}
