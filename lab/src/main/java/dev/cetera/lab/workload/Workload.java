package dev.cetera.lab.workload;

import com.google.protobuf.ByteString;
import dev.cetera.lab.history.History;
import io.grpc.Channel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// All clients of a run. Confined to its [Scheduler].
public final class Workload {
    private final Plan plan;
    private final WorkloadContext context;
    private final Recorder recorder;
    private final Counts counts = new Counts();
    private final List<WatchClient> watchClients = new ArrayList<>();
    private final RootToken rootToken = new RootToken();
    private final Endpoints endpoints;
    private @Nullable Administrator administrator;
    private @Nullable BiConsumer<String, ByteString> snapshots;
    private Consumer<String> silence = _ -> {};
    private Profile profile;
    private int keepAliveClients;
    private int reading;
    private boolean over;
    private boolean disableAuth;

    /// The increments of one counter.
    ///
    /// @param acknowledged the number of acknowledged increments
    /// @param open the number of increments with unknown outcome
    public record Count(long acknowledged, long open) {}

    public Workload(Scheduler scheduler, Endpoints endpoints, Profile profile, Random random) {
        this.recorder = new Recorder(scheduler);
        this.endpoints = endpoints;
        this.profile = profile;
        this.context = new WorkloadContext(
                scheduler,
                profile.users() == 0 ? endpoints : this::anyForRoot,
                () -> this.profile,
                random,
                new ObservedState(profile.leases(), random),
                recorder);
        this.plan = new Plan();
    }

    private @Nullable Endpoint anyForRoot(Random random) {
        var endpoint = endpoints.any(random);
        return endpoint == null ? null : new Endpoint(endpoint.member(), rootToken.on(endpoint.channel()));
    }

    /// Wraps a channel so that its calls run as root, whether or not auth is enabled.
    public Channel asRoot(Channel channel) {
        return rootToken.on(channel);
    }

    /// The state that clients share in addition to their [WorkloadContext].
    final class Plan {
        private final Keyspace keys = new Keyspace(context.profile(), context.random());
        private final RequestGenerator requests =
                new RequestGenerator(context.profile(), keys, context.lore(), context.random());
        private final TxnGenerator txnGenerator =
                new TxnGenerator(context.profile().pastInTxns(), keys, context.lore(), requests, context.random());

        /// Returns whether clients must stop making new calls.
        boolean isOver() {
            return over;
        }

        /// Returns whether auth must be disabled for the rest of the run.
        boolean mustDisableAuth() {
            return disableAuth;
        }

        Keyspace keys() {
            return keys;
        }

        RequestGenerator requests() {
            return requests;
        }

        TxnGenerator txns() {
            return txnGenerator;
        }

        Counts counts() {
            return counts;
        }

        /// Adjusts the number of final reads in progress.
        void reads(int more) {
            reading += more;
        }

        /// Records the error of a call made as root.
        void onRootError(String text) {
            rootToken.onError(text);
        }

        /// Starts renewing a lease for a while, unless the limit of keep-alive clients is reached.
        void keepAlive(long lease) {
            if (keepAliveClients < context.profile().clients()) {
                keepAliveClients++;
                new KeepAliveClient(context, this, lease, () -> keepAliveClients--).begin();
            }
        }

        boolean wantsSnapshots() {
            return snapshots != null;
        }

        void saved(String member, ByteString snapshot) {
            if (snapshots != null) {
                snapshots.accept(member, snapshot);
            }
        }

        /// Reports a member that has long ignored all progress requests on a watch stream.
        void silent(String member) {
            silence.accept(member);
        }
    }

    /// Passes each saved snapshot to `to`, with the member's name. The bytes are those that etcd's client would
    /// write to a file, including the trailing checksum. By default snapshots are discarded.
    public void onSnapshot(BiConsumer<String, ByteString> to) {
        snapshots = to;
    }

    /// Passes to `to` the name of each member that ignores repeated progress requests after [#stop]. By default the
    /// client only switches to another member.
    public void onSilence(Consumer<String> to) {
        silence = to;
    }

    /// Starts all clients. Must be called only once.
    public void begin() {
        for (int i = 0; i < profile.clients(); i++) {
            new Client(context, plan).begin();
        }
        if (profile.users() > 0) {
            var one = new Administrator(context, plan, endpoints, rootToken);
            administrator = one;
            one.begin();
            for (int i = 0; i < profile.users(); i++) {
                new RestrictedUser(context, plan, endpoints, one, Administrator.user(i)).begin();
            }
        }
        if (profile.watchers() > 0) {
            watchClients.add(new WatchClient(context, plan, 1, WatchClient.Mode.WITNESS));
        }
        for (int i = 0; i < profile.watchStreams(); i++) {
            int size = profile.watchers() / profile.watchStreams()
                    + (i < profile.watchers() % profile.watchStreams() ? 1 : 0);
            if (size > 0) {
                watchClients.add(new WatchClient(context, plan, size, WatchClient.Mode.VARIED));
            }
        }
        watchClients.forEach(WatchClient::begin);
    }

    /// Changes how often clients request compactions.
    ///
    /// @param share the weight, as in [Profile#shares]; 0 for never
    public void compact(int share) {
        profile = profile.with(OperationKind.COMPACT, share);
    }

    /// Disables leadership transfers, defragmentation and call timeouts, so that a call without a response never
    /// ends. Call this after the faults have stopped.
    public void goOnInPeace() {
        profile = profile.withoutDisruptions();
    }

    /// Stops new calls. Calls in flight continue until they complete or time out. Watches stay open until the end
    /// of the history and resume at another member if their stream breaks, but none is created or canceled. Auth
    /// stays unchanged until [#end].
    public void stop() {
        over = true;
    }

    /// Like [#stop], and also disables auth.
    public void end() {
        over = true;
        disableAuth = true;
    }

    /// Reads all keys linearizably, retrying until it succeeds, so that the history shows whether every
    /// acknowledged write survived. Call this after [#end], once the faults have stopped.
    public void readAll() {
        new Client(context, plan).readAll();
    }

    /// Returns whether, after [#end], every call has an outcome and auth is disabled.
    public boolean isIdle() {
        boolean open = administrator == null || administrator.isDone();
        return over && recorder.inFlight() == 0 && reading == 0 && open;
    }

    /// Records a revision that no client created, such as a lease expiry. Watches must receive it too.
    public void reached(long revision) {
        context.lore().reached(revision);
    }

    /// Records that a lease has ended. Clients rarely observe this themselves, because most leases have no keys
    /// left when they end.
    public void leaseEnded(long lease) {
        recorder.leaseEnded(lease);
    }

    /// Returns whether, after [#end], every call has an outcome and every watch is running and has received all
    /// events up to the newest observed revision. Without bookmarks ([Profile.Progress]) the latter cannot be
    /// verified, so the caller should wait a little longer.
    ///
    /// @throws IllegalStateException if a member sent a response for a watch that was never requested
    public boolean isSettled() {
        recorder.requireNoStrays();
        return isIdle() && watchClients.stream().allMatch(WatchClient::isSettled);
    }

    /// Returns the history so far.
    ///
    /// @param settled see [History#settled]
    /// @param members see [History#members]
    public History history(boolean settled, int members) {
        return recorder.history(settled, members);
    }

    /// Returns the outcome counts so far.
    public OutcomeCounts tally() {
        return recorder.tally();
    }

    /// Returns the increments of each counter. Its value must lie between `acknowledged` and `acknowledged + open`.
    public Map<ByteString, Count> counts() {
        return counts.all();
    }
}
