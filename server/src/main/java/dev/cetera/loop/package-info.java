/// Single-threaded batching loops and the timing utilities that a member is built on.
///
/// Start at [Loop]: any thread may enqueue work, and one thread at a time processes it in batches. [BatchScope],
/// [BatchingThread] and [Parker] coalesce wake-ups between threads. [TimeSource] abstracts the clocks so that the
/// simulator can control time, and [Scheduler] runs periodic tasks.
@NullMarked
package dev.cetera.loop;

import org.jspecify.annotations.NullMarked;
