package dev.cetera.lab;

import java.util.concurrent.Callable;
import java.util.concurrent.ForkJoinPool;

/// Runs long parallel streams outside the common pool. The JDK's HTTP client completes its futures there, so a test
/// class that runs at the same time would wait for them until its requests time out.
public final class DedicatedPool {
    private DedicatedPool() {}

    public static <T> T call(Callable<T> parallelStream) {
        try (var pool = new ForkJoinPool()) {
            return pool.submit(parallelStream).join();
        }
    }
}
