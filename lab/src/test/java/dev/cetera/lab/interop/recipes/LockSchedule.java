package dev.cetera.lab.interop.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutionException;

/// A random schedule for a lock or election: actors join, release, give up and lose their leases. After each step,
/// exactly those at the head of the queue must hold the lock. Confined to the test's thread.
final class LockSchedule {
    private static final int ACTORS = 16;
    private static final int QUEUE_LENGTH = 5;

    private final Contest contest;
    private final Random random;
    private final List<Contest.Waiter> queue = new ArrayList<>();
    private final List<Contest.Waiter> mustFail = new ArrayList<>();
    private int departures;

    LockSchedule(Contest contest, long seed) {
        this.contest = contest;
        this.random = new Random(seed);
    }

    /// Runs the schedule with the given acquiring operations. If asked, the last handovers have a NOSPACE alarm.
    void run(List<String> operations, boolean endsUnderNoSpace) {
        for (int i = 0; i < ACTORS; i++) {
            if (queue.size() == QUEUE_LENGTH) {
                removeOne();
            }
            var operation = operations.get(random.nextInt(operations.size()));
            queue.add(contest.join(2 * i + random.nextInt(2), operation, "value" + i));
            checkHolders();
        }
        if (endsUnderNoSpace) {
            contest.underNoSpace(this::releaseAll);
        } else {
            releaseAll();
        }
        for (var waiter : mustFail) {
            assertThat(waiter.result()).failsWithin(Contest.TIMEOUT).withThrowableOfType(ExecutionException.class);
        }
    }

    /// Takes turns between the four ways to leave, so that every seed has them all.
    private void removeOne() {
        int holders = holderCount();
        boolean isWaiting = departures % 2 == 1 && holders < queue.size();
        boolean losesLease = departures % 4 >= 2;
        departures++;
        var waiter = queue.remove(isWaiting ? random.nextInt(holders, queue.size()) : random.nextInt(holders));
        if (losesLease) {
            contest.revokeLease(waiter);
        } else {
            contest.run(waiter.actor(), isWaiting ? "give-up" : "release", "");
        }
        // Of Go's recipes, only the mutex notices that its key is gone.
        if (isWaiting && (contest.isJava(waiter.actor()) || waiter.operation().equals("lock"))) {
            mustFail.add(waiter);
        }
        checkHolders();
    }

    private void releaseAll() {
        while (!queue.isEmpty()) {
            contest.run(queue.remove(random.nextInt(holderCount())).actor(), "release", "");
            checkHolders();
        }
    }

    private int holderCount() {
        long readers = queue.stream()
                .takeWhile(waiter -> waiter.operation().equals("read-lock"))
                .count();
        return queue.isEmpty() ? 0 : (int) Math.max(1, readers);
    }

    private void checkHolders() {
        int holders = holderCount();
        queue.subList(0, holders).forEach(holder -> Contest.assertEnds(holder.result()));
        contest.awaitKeys(queue.size());
        assertThat(queue.subList(holders, queue.size()))
                .as("waiters")
                .noneMatch(waiter -> waiter.result().isDone());
    }
}
