package dev.cetera.ctl.command.cluster;

import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.client.transport.RetryPolicy;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.print.ClusterPrinter;
import dev.cetera.ctl.print.ClusterPrinter.Health;
import dev.cetera.ctl.print.Output;
import dev.cetera.ctl.rpc.Rpc;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.rpc.Target;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;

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
                            .telling("""
                                    The simple output format is one line per endpoint, with comma-separated fields:
                                    endpoint, ID, version, database size, whether it is the leader, Raft term, Raft index.
                                    """),
                    Command.of(
                            "hashkv",
                            "Shows a hash of each endpoint's key-value history",
                            EndpointCommands::hashKv,
                            Flag.number("rev", 0, "hash the history up to this revision; 0 for all of it"))));

    private EndpointCommands() {}

    private static void health(Session session) throws CommandException, IOException, InterruptedException {
        var target = session.target();
        var limit = session.timeout();
        // In the order in which they are done.
        var found = new ConcurrentLinkedQueue<Health>();
        var threads = new ArrayList<Thread>();
        for (var endpoint : endpoints(session)) {
            threads.add(Thread.ofVirtual()
                    .name("health")
                    .start(() -> found.add(health(endpoint, target.at(List.of(endpoint)), limit))));
        }
        for (var thread : threads) {
            thread.join();
        }
        var all = List.copyOf(found);
        var complaints = new Output(session.terminal().err(), Output.Bytes.RAW, Output.Pairs.KEYS_AND_VALUES);
        session.print(ClusterPrinter.health(all, complaints));
        if (!all.stream().allMatch(Health::isGood)) {
            throw new CommandException(ExitCode.ERROR, "unhealthy cluster");
        }
    }

    /// Whether a key can be read there. Which one does not matter, nor whether this user may read it.
    private static Health health(String endpoint, Target target, Duration limit) {
        long begun = System.nanoTime();
        var request = RangeRequest.newBuilder().setKey(Session.bytes("health")).build();
        String error;
        try (var rpc = Rpc.to(target)) {
            begun = System.nanoTime();
            var _ = rpc.call(KVGrpc.getRangeMethod(), request, RetryPolicy.ALWAYS, limit);
            error = "";
        } catch (RpcException | IllegalArgumentException e) {
            var text = String.valueOf(e.getMessage());
            error = text.equals("etcdserver: permission denied") ? "" : text;
        }
        return new Health(endpoint, Duration.ofNanos(System.nanoTime() - begun), error);
    }

    private static void status(Session session) throws CommandException, IOException {
        var rpc = session.rpc();
        var found = new ArrayList<ClusterPrinter.Status>();
        var failed = false;
        for (var endpoint : endpoints(session)) {
            try {
                var answer = rpc.callAt(
                        endpoint,
                        MaintenanceGrpc.getStatusMethod(),
                        StatusRequest.getDefaultInstance(),
                        session.timeout());
                found.add(new ClusterPrinter.Status(endpoint, answer));
            } catch (RpcException e) {
                failed = true;
                session.complain("Failed to get the status of endpoint " + endpoint + " (" + e.getMessage() + ")");
            }
        }
        session.print(ClusterPrinter.status(found));
        if (failed) {
            throw CommandException.told(ExitCode.ERROR);
        }
    }

    private static void hashKv(Session session) throws CommandException, IOException {
        var rpc = session.rpc();
        var request = HashKVRequest.newBuilder()
                .setRevision(session.flags().number("rev"))
                .build();
        var found = new ArrayList<ClusterPrinter.Hash>();
        var failure = "";
        for (var endpoint : endpoints(session)) {
            try {
                var answer = rpc.callAt(endpoint, MaintenanceGrpc.getHashKVMethod(), request, session.timeout());
                found.add(new ClusterPrinter.Hash(endpoint, answer));
            } catch (RpcException e) {
                failure = String.valueOf(e.getMessage());
                session.complain("Failed to get the hash of endpoint " + endpoint + " (" + failure + ")");
            }
        }
        session.print(ClusterPrinter.hashes(found));
        if (!failure.isEmpty()) {
            throw new CommandException(ExitCode.ERROR, failure);
        }
    }

    private static List<String> endpoints(Session session) throws CommandException, IOException {
        if (!session.flags().is("cluster")) {
            return session.flags().list("endpoints");
        }
        // Who is a member is told to everybody: no password is asked for.
        try {
            var answer = session.connect(session.target().withoutLogin())
                    .call(
                            ClusterGrpc.getMemberListMethod(),
                            MemberListRequest.getDefaultInstance(),
                            RetryPolicy.ALWAYS,
                            session.timeout());
            return answer.getMembersList().stream()
                    .flatMap(member -> member.getClientURLsList().stream())
                    .toList();
        } catch (RpcException e) {
            throw new CommandException(
                    ExitCode.ERROR, "failed to fetch endpoints from etcd cluster member list: " + e.getMessage());
        }
    }
}
