package dev.cetera.ctl.check;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/// Generates load with clients that write random keys, each with one request in flight.
///
/// @param clients the number of concurrent clients
/// @param keyBytes the length of a key, excluding its prefix
public record LoadGenerator(int clients, ByteString prefix, int keyBytes, LatencySamples samples, Put put) {
    /// Writes one key. Called from any thread.
    public interface Put {
        /// Blocks until the key is written.
        ///
        /// @throws RuntimeException if the write fails; the message gives the reason
        void put(ByteString key);
    }

    /// Writes at the rate of `rateLimiter` until its run ends.
    public void runAtRate(RateLimiter rateLimiter) throws InterruptedException {
        run(() -> {
            for (var dueNanos = rateLimiter.next(System.nanoTime());
                    dueNanos.isPresent();
                    dueNanos = rateLimiter.next(System.nanoTime())) {
                long waitNanos = dueNanos.getAsLong() - System.nanoTime();
                if (waitNanos > 0) {
                    Thread.sleep(Duration.ofNanos(waitNanos));
                }
                putOne();
            }
        });
    }

    /// Writes `count` keys as fast as possible.
    ///
    /// @param afterWrite called after every write
    public void runUnthrottled(int count, Runnable afterWrite) throws InterruptedException {
        var remaining = new AtomicInteger(count);
        run(() -> {
            while (remaining.getAndDecrement() > 0) {
                putOne();
                afterWrite.run();
            }
        });
    }

    private interface Work {
        void run() throws InterruptedException;
    }

    private void run(Work work) throws InterruptedException {
        var threads = new ArrayList<Thread>();
        for (int i = 0; i < clients; i++) {
            threads.add(Thread.ofVirtual().name("writer-" + i).start(() -> {
                try {
                    work.run();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            }));
        }
        for (var thread : threads) {
            thread.join();
        }
    }

    private void putOne() {
        var key = randomKey();
        long startNanos = System.nanoTime();
        try {
            put.put(key);
            samples.recordSuccess(System.nanoTime() - startNanos);
        } catch (RuntimeException e) {
            samples.recordFailure(String.valueOf(e.getMessage()));
        }
    }

    /// Returns the prefix followed by a random varint, padded with zeros.
    private ByteString randomKey() {
        var key = new byte[keyBytes];
        try {
            CodedOutputStream.newInstance(key)
                    .writeSInt64NoTag(ThreadLocalRandom.current().nextLong(Long.MAX_VALUE));
        } catch (IOException e) {
            throw new UncheckedIOException(e); // unreachable: the buffer is large enough
        }
        return prefix.concat(ByteString.copyFrom(key));
    }
}
