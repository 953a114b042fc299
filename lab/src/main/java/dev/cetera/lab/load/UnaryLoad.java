package dev.cetera.lab.load;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/// A load of clients that each make one unary call at a time.
///
/// Thread-safe: the clients run on the transport's threads, and each is confined to its own sequence of calls.
final class UnaryLoad implements Load {
    /// One call: its method, its encoded request and the minimum size of a correct response.
    record Request(MethodDescriptor<byte[], Integer> method, byte[] bytes, int minResponseBytes) {}

    private final Client[] clients;
    private final AtomicInteger activeClients;

    /// Creates the load. `requests` generates a client's next request.
    UnaryLoad(Settings settings, Connections connections, Meter meter, Function<SplittableRandom, Request> requests) {
        var seeds = new SplittableRandom(settings.seed());
        this.clients = new Client[settings.clients()];
        this.activeClients = new AtomicInteger(clients.length);
        long intervalNanos = settings.rate() == 0 ? 0 : Math.max(1, 1_000_000_000L * clients.length / settings.rate());
        for (int i = 0; i < clients.length; i++) {
            clients[i] =
                    new Client(connections.channel(i), meter, requests, seeds.split(), intervalNanos, activeClients);
        }
    }

    @Override
    public void start() {
        long now = System.nanoTime();
        for (int i = 0; i < clients.length; i++) {
            clients[i].startAt(now, i, clients.length);
        }
    }

    @Override
    public boolean isIdle() {
        return activeClients.get() == 0;
    }

    @Override
    public void close() {
        // Unary calls hold no resources.
    }

    private static final class Client {
        private final Channel channel;
        private final Meter meter;
        private final Function<SplittableRandom, Request> requests;
        private final SplittableRandom random;
        private final long intervalNanos;
        private final AtomicInteger activeClients;

        /// The scheduled time of the next request. Latency is measured from this time, which avoids coordinated
        /// omission when the server stalls.
        private long dueNanos;

        Client(
                Channel channel,
                Meter meter,
                Function<SplittableRandom, Request> requests,
                SplittableRandom random,
                long intervalNanos,
                AtomicInteger activeClients) {
            this.channel = channel;
            this.meter = meter;
            this.requests = requests;
            this.random = random;
            this.intervalNanos = intervalNanos;
            this.activeClients = activeClients;
        }

        void startAt(long nowNanos, int number, int clientCount) {
            dueNanos = nowNanos + intervalNanos * number / clientCount;
            if (intervalNanos == 0) {
                send();
            } else {
                meter.scheduleAt(dueNanos, this::send);
            }
        }

        private void next() {
            if (intervalNanos == 0) {
                dueNanos = System.nanoTime();
                send();
                return;
            }
            dueNanos += intervalNanos;
            if (dueNanos <= System.nanoTime()) {
                send();
            } else {
                meter.scheduleAt(dueNanos, this::send);
            }
        }

        private void send() {
            if (!meter.admit()) {
                activeClients.decrementAndGet();
                return;
            }
            Request request = requests.apply(random);
            var call = channel.newCall(request.method(), CallOptions.DEFAULT);
            call.start(new ResponseListener(request.minResponseBytes()), new Metadata());
            // Request two messages, so that the call also closes if the server sends an extra one.
            call.request(2);
            call.sendMessage(request.bytes());
            call.halfClose();
        }

        private final class ResponseListener extends ClientCall.Listener<Integer> {
            private final int minSize;
            private int size = -1;

            ResponseListener(int minSize) {
                this.minSize = minSize;
            }

            @Override
            public void onMessage(Integer responseSize) {
                size = responseSize;
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
                if (!status.isOk()) {
                    meter.recordFailure(status);
                    meter.retryAfterError(Client.this::next);
                } else if (size < minSize) {
                    meter.recordFailure("response of " + size + " bytes, expected at least " + minSize);
                    meter.retryAfterError(Client.this::next);
                } else {
                    meter.recordLatency(System.nanoTime() - dueNanos);
                    next();
                }
            }
        }
    }
}
