package dev.cetera.ctl.command.cluster;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.print.EndpointPrinter;
import dev.cetera.ctl.print.EndpointPrinter.Health;
import dev.cetera.ctl.print.Output;
import dev.cetera.ctl.rpc.Countdown;
import dev.cetera.ctl.rpc.Rpc;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.rpc.Target;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.session.SurplusArguments;
import dev.cetera.version.Feature;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;

/// The `endpoint` commands, which report each endpoint's health, status and KV hash.
public final class EndpointCommands {
    public static final Command<Session> ENDPOINT = Command.group(
            "endpoint <subcommand>",
            "Queries individual endpoints",
            List.of(Flag.bool("cluster", false, "query every member of the cluster, not only --endpoints")),
            List.of(
                    Command.of("health", "Reports whether each endpoint is healthy", EndpointCommands::health),
                    Command.<Session>of(
                                    "status",
                                    "Shows each endpoint's version, database size and Raft state",
                                    EndpointCommands::status)
                            .withDescription("""
                                    The simple output format is one line per endpoint, with comma-separated fields:
                                    the columns of "-w table", in their order. --output-release selects those of an earlier release.

                                    """),
                    Command.of(
                            "hashkv",
                            "Shows a hash of each endpoint's key-value history",
                            EndpointCommands::hashKv,
                            Flag.number("rev", 0, "hash the history up to this revision; 0 for all of it"))));

    private EndpointCommands() {}

    private static void health(Session session) throws CommandException, IOException, InterruptedException {
        SurplusArguments.reject(session.line(), 0);
        var target = session.target();
        var timeout = session.timeout();
        boolean checkAlarms = session.has(Feature.CTL_HEALTH_ALARMS);
        // Results are in completion order.
        var results = new ConcurrentLinkedQueue<Health>();
        var threads = new ArrayList<Thread>();
        for (var endpoint : session.selectedEndpoints()) {
            threads.add(Thread.ofPlatform()
                    .daemon()
                    .name("health")
                    .start(() -> results.add(
                            health(endpoint, target.withEndpoints(List.of(endpoint)), timeout, checkAlarms))));
        }
        for (var thread : threads) {
            thread.join();
        }
        var healths = List.copyOf(results);
        var stderr = new Output(session.terminal().err(), Output.Encoding.RAW, Output.KeyValueMode.KEYS_AND_VALUES);
        session.print(EndpointPrinter.health(healths, stderr));
        if (!healths.stream().allMatch(Health::isHealthy)) {
            throw new CommandException(ExitCode.ERROR, "unhealthy cluster");
        }
    }

    /// An endpoint is healthy if it can read a key and, with `checkAlarms`, has no active alarm.
    private static Health health(String endpoint, Target target, Duration timeout, boolean checkAlarms) {
        long startNanos = System.nanoTime();
        try (var rpc = Rpc.connect(target)) {
            startNanos = System.nanoTime();
            var countdown = new Countdown(timeout);
            readHealthKey(rpc, countdown);
            var latency = Duration.ofNanos(System.nanoTime() - startNanos);
            return new Health(endpoint, latency, checkAlarms ? describeAlarms(rpc, countdown) : "");
        } catch (RpcException | IllegalArgumentException e) {
            return new Health(
                    endpoint, Duration.ofNanos(System.nanoTime() - startNanos), String.valueOf(e.getMessage()));
        }
    }

    /// Reads an arbitrary key. Permission denied counts as success.
    private static void readHealthKey(Rpc rpc, Countdown countdown) {
        var request = RangeRequest.newBuilder().setKey(Session.bytes("health")).build();
        try {
            var _ = rpc.callWithin(countdown, KVGrpc.getRangeMethod(), request);
        } catch (RpcException e) {
            if (!Refusal.PERMISSION_DENIED.text().equals(e.getMessage())) {
                throw e;
            }
        }
    }

    /// Returns the error text for the active alarms; empty if there are none.
    private static String describeAlarms(Rpc rpc, Countdown countdown) {
        try {
            var activeAlarms = rpc.callWithin(
                            countdown, MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance())
                    .getAlarmsList();
            return activeAlarms.isEmpty()
                    ? ""
                    : activeAlarms.stream()
                            .map(alarm -> switch (alarm.getAlarm()) {
                                case NOSPACE, CORRUPT -> alarm.getAlarm().name();
                                case NONE, UNRECOGNIZED -> "UNKNOWN";
                            })
                            .collect(Collectors.joining(" ", "Active Alarm(s): ", " "));
        } catch (RpcException e) {
            return "Unable to fetch the alarm list";
        }
    }

    private static void status(Session session) throws CommandException, IOException {
        SurplusArguments.reject(session.line(), 0);
        var rpc = session.rpc();
        var results = new ArrayList<EndpointPrinter.Status>();
        var hasFailure = false;
        for (var endpoint : session.selectedEndpoints()) {
            try {
                var response = rpc.callAt(
                        endpoint,
                        MaintenanceGrpc.getStatusMethod(),
                        StatusRequest.getDefaultInstance(),
                        session.timeout());
                results.add(new EndpointPrinter.Status(endpoint, response));
            } catch (RpcException e) {
                hasFailure = true;
                session.warn("Failed to get the status of endpoint " + endpoint + " (" + e.getMessage() + ")");
            }
        }
        session.print(EndpointPrinter.status(results, session.out()));
        if (hasFailure) {
            throw CommandException.alreadyReported(ExitCode.ERROR);
        }
    }

    private static void hashKv(Session session) throws CommandException, IOException {
        SurplusArguments.reject(session.line(), 0);
        var rpc = session.rpc();
        var request = HashKVRequest.newBuilder()
                .setRevision(session.flags().number("rev"))
                .build();
        var results = new ArrayList<EndpointPrinter.Hash>();
        var failure = "";
        for (var endpoint : session.selectedEndpoints()) {
            try {
                var response = rpc.callAt(endpoint, MaintenanceGrpc.getHashKVMethod(), request, session.timeout());
                results.add(new EndpointPrinter.Hash(endpoint, response));
            } catch (RpcException e) {
                failure = String.valueOf(e.getMessage());
                session.warn("Failed to get the hash of endpoint " + endpoint + " (" + failure + ")");
            }
        }
        session.print(EndpointPrinter.hashes(results, session.out()));
        if (!failure.isEmpty()) {
            throw new CommandException(ExitCode.ERROR, failure);
        }
    }
}
