package dev.cetera.metrics;

/// The time from queuing a watch response until it is written to the client's socket, under the names of the histograms
/// of etcd's send loop. As in etcd, a slow client increases it. Thread-safe.
public final class WatchSendMetrics {
    private final Histogram events;
    private final Histogram perEvent;
    private final Histogram control;
    private final Histogram progress;

    WatchSendMetrics(Registry registry) {
        events = histogram(registry, "watch_stream_duration", "Durations of sending a watch response with events.");
        perEvent = histogram(registry, "watch_stream_duration_per_event", "Durations of sending events, per event.");
        control = histogram(registry, "control_stream_duration", "Durations of sending a creation or cancellation.");
        progress = histogram(registry, "progress_duration", "Durations of sending a progress notification.");
    }

    private static Histogram histogram(Registry registry, String name, String help) {
        return registry.histogram(
                "etcd_debugging_server_watch_send_loop_" + name + "_seconds", help, Histogram.seconds(0.001, 14));
    }

    /// Starts timing responses that are written together.
    public Batch newBatch() {
        return new Batch();
    }

    /// Responses that are written together. Filled by one thread, and then handed to the one that writes them.
    public final class Batch {
        private final long startNanos = System.nanoTime();
        private int eventResponses;
        private long eventCount;
        private int controlResponses;
        private int progressResponses;

        private Batch() {}

        /// Adds a response.
        ///
        /// @param isControl whether it reports that a watch was created or canceled
        public void add(int eventsInResponse, boolean isControl) {
            if (eventsInResponse > 0) {
                eventResponses++;
                eventCount += eventsInResponse;
            } else if (isControl) {
                controlResponses++;
            } else {
                progressResponses++;
            }
        }

        /// Records the age of the batch for each of its responses.
        public void recordWritten() {
            long nanos = System.nanoTime() - startNanos;
            if (eventResponses > 0) {
                events.observeNanos(nanos, eventResponses);
                perEvent.observeNanos(nanos * eventResponses / eventCount, eventResponses);
            }
            control.observeNanos(nanos, controlResponses);
            progress.observeNanos(nanos, progressResponses);
        }
    }
}
