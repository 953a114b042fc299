package dev.cetera.lab.failover;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.lab.cluster.Processes;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/// A process of `lab/reference/etcd-3.7/go-driver`, which documents the protocol. It holds all instances of one release
/// of etcd's Go client. Thread-safe.
final class GoDrivers {
    private record Call(CompletableFuture<Integer> result, StreamLog log) {}

    private final Map<Integer, Call> calls = new ConcurrentHashMap<>();
    private final AtomicInteger lastId = new AtomicInteger();
    private final PrintWriter input;

    /// Starts the process. All of its clients have the credentials of `settings`.
    GoDrivers(Route.ClientKind kind, Driver.Settings settings, Processes processes) throws IOException {
        var name = kind.toString().replace("go-", "go-driver-");
        var command = new ArrayList<>(
                List.of(ReferencePrograms.path(name, "go-driver").toString()));
        if (settings.logsIn()) {
            command.addAll(List.of("-user=" + Driver.Settings.USER, "-password=" + Driver.Settings.PASSWORD));
        }
        var tls = settings.tls();
        if (tls != null) {
            command.addAll(List.of("-cacert=" + tls.caFile(), "-cert=" + tls.certificate(), "-key=" + tls.key()));
        }
        var process =
                processes.start(kind.toString(), new Program(name, command, Map.of()), ProcessBuilder.Redirect.PIPE);
        input = new PrintWriter(process.outputWriter(UTF_8), true);
        Thread.ofPlatform().daemon().name(name).start(() -> {
            process.inputReader(UTF_8).lines().forEach(this::dispatch);
            calls.values().forEach(call -> call.result.completeExceptionally(new IOException(name + " has exited")));
        });
    }

    private void dispatch(String line) {
        var words = line.split(" ", 3);
        int id = Integer.parseInt(words[0]);
        var call = Objects.requireNonNull(calls.get(id));
        switch (words[1]) {
            case "ok" -> call.result.complete(id);
            case "event" -> call.log.onEvent(Long.parseLong(words[2]));
            case "progress" -> call.log.onProgress();
            case "ended" -> call.log.onEnd(words[2]);
            default -> call.result.completeExceptionally(new IOException(words[2]));
        }
    }

    private int call(int client, String request, StreamLog log) throws Exception {
        int id = lastId.incrementAndGet();
        var call = new Call(new CompletableFuture<>(), log);
        calls.put(id, call);
        input.println(id + " " + client + " " + request);
        return call.result.get();
    }

    Driver connect(Driver.Settings settings) throws Exception {
        var endpoints = String.join(",", settings.endpoints());
        int client = call(0, "connect " + endpoints + " " + settings.requireLeader(), new StreamLog());
        return new Driver() {
            @Override
            public void put(String key, Duration timeout) throws Exception {
                call(client, "put " + key + " " + timeout.toSeconds(), new StreamLog());
            }

            @Override
            public void get(String key, Duration timeout) throws Exception {
                call(client, "get " + key + " " + timeout.toSeconds(), new StreamLog());
            }

            @Override
            public void watch(String key, StreamLog log) throws Exception {
                call(client, "watch " + key, log);
            }

            @Override
            public void lock(String name, Duration ttl, StreamLog log) throws Exception {
                call(client, "lock " + name + " " + ttl.toSeconds(), log);
            }

            @Override
            public void campaign(String name, Duration ttl) throws Exception {
                call(client, "campaign " + name + " " + ttl.toSeconds(), new StreamLog());
            }

            @Override
            public void close() {
                // The client ends with the process.
            }
        };
    }
}
