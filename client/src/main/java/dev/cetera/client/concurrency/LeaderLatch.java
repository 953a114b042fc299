package dev.cetera.client.concurrency;

import dev.cetera.client.Client;
import dev.cetera.client.ClientException;
import dev.cetera.client.ClosedException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.Key;
import dev.cetera.client.LimitException;
import dev.cetera.client.Value;
import dev.cetera.client.call.CallFailure;
import dev.cetera.client.transport.ReadOnlyFuture;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// A candidate that campaigns until it is closed, and again after each loss. It takes part in the same election as an
/// [Election], or one of etcd's Go client, with that name.
///
/// ```java
/// var latch = coordinator.leader("leaders/billing", Value.of(id), Listener.running(leadership -> sendInvoices()));
/// ```
///
/// A leader is revoked when half of the TTL has passed without a renewal, which leaves it the other half to stop before
/// a successor can lead. It keeps its key meanwhile. If the renewals resume in time, it is elected again with the same
/// fencing token. A leader whose key is deleted is revoked too, but its successor may act first.
///
/// Thread-safe. It holds no thread while it waits.
public final class LeaderLatch implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("dev.cetera.client");

    /// Paces a leader that resigns at once, and doubles with each failed campaign.
    private static final long MIN_CAMPAIGN_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final int MAX_DOUBLINGS = 4;
    private static final long FAILED_TASK_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /// Set while a thread runs a listener or a task. It must not wait for a latch, which may be waiting for it.
    private static final ThreadLocal<Boolean> IS_CALLBACK = new ThreadLocal<>();

    /// Learns of a latch's terms. The two calls alternate, on the client's own threads, and may block.
    public interface Listener {
        /// Called when a term begins. If it throws, the latch resigns. A revocation waits until it returns, so
        /// lasting work belongs in a [task][#running].
        void onElected(Election.Leadership leadership);

        /// Called when a term ends. Stop the leader's work before returning: only then does the latch give up
        /// its key.
        void onRevoked();

        /// Returns a listener that runs a task on a thread of its own during each term. A revocation interrupts
        /// the task and waits for it. If the task returns or throws, the latch resigns and queues again.
        static Listener running(Task task) {
            return new LeaderTask(task);
        }
    }

    /// The work of a leader.
    @FunctionalInterface
    public interface Task {
        /// Works until it is done or its thread is interrupted.
        void run(Election.Leadership leadership) throws Exception;
    }

    private final Acquisitions acquisitions;
    private final Client client;
    private final Key name;
    private final Value value;
    private final Listener listener;
    private final CallbackQueue serial;
    private final ReadOnlyFuture<EtcdException> ended = new ReadOnlyFuture<>();

    /// Completes when the latch has closed or ended, and its listener has been revoked.
    private final CompletableFuture<@Nullable Void> stopped = new CompletableFuture<>();

    /// The removal of the key that was last given up.
    private volatile CompletableFuture<?> removal = CompletableFuture.allOf();

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private volatile boolean closed;

    /// The campaign whose listener has been elected and not revoked. Written on the serial queue.
    private volatile @Nullable Campaign leading;

    // Confined to the serial queue
    private @Nullable Campaign campaign;
    private long nextCampaignNanos = System.nanoTime();
    private int failures;

    /// One key, from its creation until it is given up. Confined to the serial queue, except for the volatile
    /// fields.
    private static final class Campaign {
        final Candidate candidate;

        /// Completes when the listener has been revoked, and the removal of the key has begun.
        final CompletableFuture<@Nullable Void> left = new CompletableFuture<>();

        /// Set once the key has been first.
        volatile Election.@Nullable Leadership leadership;

        volatile boolean mustLeave;

        /// Whether the key has been seen to be first since its lease was last at risk.
        boolean isVerified;

        boolean isVerifying;

        Campaign(Candidate candidate) {
            this.candidate = candidate;
        }

        Session.State state() {
            var current = leadership;
            return mustLeave ? Session.State.LOST : current == null ? Session.State.RENEWING : current.state();
        }
    }

    LeaderLatch(Acquisitions acquisitions, Key name, Value value, Listener listener) {
        this.acquisitions = acquisitions;
        this.client = acquisitions.pool().client();
        this.name = name;
        this.value = value;
        this.listener = listener instanceof LeaderTask task ? task.copy() : listener;
        this.serial = new CallbackQueue(client);
    }

    /// Returns whether this process leads. It reads the clock, so it is false at once after a long pause.
    public boolean isLeader() {
        var current = leading;
        return !closed && current != null && current.state() == Session.State.RENEWING;
    }

    /// Blocks until this process leads. Returns false after the timeout, or once the latch is closed or has ended.
    public boolean await(Duration timeout) throws InterruptedException {
        lock.lockInterruptibly();
        try {
            for (long nanos = Waits.nanos(timeout); !isLeader(); nanos = changed.awaitNanos(nanos)) {
                if (closed || nanos <= 0) {
                    return false;
                }
            }
            return true;
        } finally {
            lock.unlock();
        }
    }

    /// Ends the current term, if there is one, and queues again. It waits as [#close] does.
    public void resign() {
        var current = leading;
        if (current != null) {
            current.mustLeave = true;
            signal();
            awaitLeaving(current.left);
        }
    }

    /// Returns a future that completes with the cause if the latch stops by itself: the cluster has refused it for
    /// good, such as for a missing permission, or the client was closed.
    public CompletableFuture<EtcdException> ended() {
        return ended;
    }

    /// Leaves the election. It waits up to one TTL for [Listener#onRevoked], and then for the removal of the key. A
    /// listener or a task may call it too, and does not wait.
    @Override
    public void close() {
        awaitLeaving(beginClose());
    }

    CompletableFuture<?> beginClose() {
        closed = true;
        wakeWaiters();
        signal();
        return stopped;
    }

    CompletableFuture<?> stopped() {
        return stopped;
    }

    private void awaitLeaving(CompletableFuture<?> revoked) {
        if (isCallback()) {
            return;
        }
        var ttl = acquisitions.pool().ttl();
        if (Waits.awaitRelease(revoked, ttl)) {
            var unused = Waits.awaitRelease(removal, ttl);
        } else {
            LOG.log(System.Logger.Level.WARNING, "the leader of " + name + " keeps its key until its work has stopped");
        }
    }

    static boolean isCallback() {
        return IS_CALLBACK.get() != null;
    }

    static void asCallback(Runnable code) {
        IS_CALLBACK.set(true);
        try {
            code.run();
        } finally {
            IS_CALLBACK.remove();
        }
    }

    private void wakeWaiters() {
        lock.lock();
        try {
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /// Lets the latch act on whatever has changed.
    void signal() {
        serial.execute(this::advance);
    }

    // Serial queue only

    private void advance() {
        var current = campaign;
        if (current != null) {
            var state = closed ? Session.State.LOST : current.state();
            if (state == Session.State.RENEWING) {
                lead(current);
            } else {
                current.isVerified = false;
                revoke();
            }
            if (state == Session.State.LOST) {
                campaign = null;
                removal = current.candidate.leave();
                current.left.complete(null);
            }
        }
        if (campaign == null && closed) {
            stopped.complete(null);
        } else if (campaign == null) {
            beginCampaign();
        }
    }

    private void beginCampaign() {
        var current =
                new Campaign(new Candidate(acquisitions.newSession(), WaiterQueue.exclusive(name.plus("/")), value));
        campaign = current;
        if (listener instanceof LeaderTask task && task.takeFailure()) {
            nextCampaignNanos = System.nanoTime() + FAILED_TASK_PAUSE_NANOS;
        }
        long delayNanos = nextCampaignNanos - System.nanoTime();
        if (delayNanos <= 0) {
            start(current);
        } else {
            client.later(() -> serial.execute(() -> start(current)), Duration.ofNanos(delayNanos));
        }
    }

    private void start(Campaign current) {
        if (current.left.isDone()) {
            return;
        }
        nextCampaignNanos = System.nanoTime() + MIN_CAMPAIGN_INTERVAL_NANOS;
        var unused = current.candidate
                .start()
                .whenComplete((key, failure) -> serial.execute(() -> {
                    if (current.left.isDone()) {
                        return;
                    }
                    if (failure == null) {
                        onFirst(current, key);
                    } else {
                        onFailure(current, failure);
                    }
                    advance();
                }));
    }

    private void onFirst(Campaign current, WaiterKey key) {
        current.leadership = new Election.Leadership(key);
        current.isVerified = true;
        var unused = key.ended().thenRun(this::signal);
        key.session().onStateChange(state -> signal());
    }

    private void onFailure(Campaign current, Throwable failure) {
        current.mustLeave = true;
        if (failure instanceof EtcdException cause && isPermanent(cause)) {
            if (!(cause instanceof ClosedException)) {
                LOG.log(System.Logger.Level.WARNING, "no longer campaigning for " + name + ": " + cause.text());
            }
            var unused = beginClose().thenRun(() -> ended.completeInternal(cause));
            return;
        }
        if (failures == 0 && !Acquisitions.isLoss(failure)) {
            LOG.log(System.Logger.Level.WARNING, "a campaign for " + name + " has failed; retrying: " + failure);
        }
        long pauseNanos = MIN_CAMPAIGN_INTERVAL_NANOS << Math.min(failures++, MAX_DOUBLINGS);
        nextCampaignNanos = System.nanoTime() + ThreadLocalRandom.current().nextLong(pauseNanos / 2, pauseNanos);
    }

    /// An alarm or an expired token passes, so only these end a latch.
    private boolean isPermanent(EtcdException failure) {
        return switch (failure.code()) {
            case PERMISSION_DENIED, OUT_OF_RANGE, UNIMPLEMENTED -> true;
            case INVALID_ARGUMENT ->
                !CallFailure.isStaleToken(failure.text())
                        || client.config().login().isEmpty();
            default -> failure instanceof ClosedException || failure instanceof LimitException;
        };
    }

    private void lead(Campaign current) {
        var leadership = current.leadership;
        if (leadership == null) {
            return;
        }
        if (!current.isVerified) {
            verify(current, leadership);
            return;
        }
        boolean isNewTerm = leading == null;
        leading = current;
        wakeWaiters();
        if (isNewTerm) {
            try {
                asCallback(() -> listener.onElected(leadership));
                failures = 0;
            } catch (Throwable e) {
                LOG.log(System.Logger.Level.ERROR, "the listener of " + name + " has failed, so the leader resigns", e);
                onFailure(current, new ClientException(ClientException.Reason.LOCK_LOST));
                signal();
            }
        }
    }

    private void verify(Campaign current, Election.Leadership leadership) {
        if (current.isVerifying) {
            return;
        }
        current.isVerifying = true;
        var unused = leadership.stillHolds().whenComplete((holds, failure) -> {
            boolean mayPass = failure instanceof EtcdException cause && cause.mayPass();
            Runnable onResult = () -> {
                current.isVerifying = false;
                current.isVerified = failure == null && holds;
                if (!current.isVerified && !mayPass) {
                    current.mustLeave = true;
                }
                advance();
            };
            client.later(() -> serial.execute(onResult), mayPass ? LeasePool.RETRY_DELAY : Duration.ZERO);
        });
    }

    private void revoke() {
        if (leading != null) {
            leading = null;
            try {
                asCallback(listener::onRevoked);
            } catch (Throwable e) {
                LOG.log(System.Logger.Level.ERROR, "the listener of " + name + " has failed at a revocation", e);
            }
        }
    }
}
