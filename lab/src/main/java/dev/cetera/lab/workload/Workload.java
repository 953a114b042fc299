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
    private @Nullable BiConsumer<String, ByteString> snapshotListener;
    private Consumer<String> progressTimeoutListener = _ -> {};
    private Profile profile;
    private int keepAliveClients;
    private int pendingFinalReads;
    private boolean stopped;
    private boolean disableAuth;

    /// The increments of one counter.
    ///
    /// @param acknowledged the number of acknowledged increments
    /// @param unknown the number of increments with unknown outcome
    public record Count(long acknowledged, long unknown) {}

    public Workload(Scheduler scheduler, Endpoints endpoints, Profile profile, Random random) {
        this.recorder = new Recorder(scheduler);
        this.endpoints = endpoints;
        this.profile = profile;
        this.context = new WorkloadContext(
                scheduler,
                profile.users() == 0 ? endpoints : this::pickRootEndpoint,
                () -> this.profile,
                random,
                new ObservedState(profile.leases(), random),
                recorder);
        this.plan = new Plan();
    }

    private @Nullable Endpoint pickRootEndpoint(Random random) {
        var endpoint = endpoints.pick(random);
        return endpoint == null ? null : new Endpoint(endpoint.member(), rootToken.attachTo(endpoint.channel()));
    }

    /// Wraps a channel so that its calls run as root, whether or not auth is enabled.
    public Channel asRoot(Channel channel) {
        return rootToken.attachTo(channel);
    }

    /// The state that clients share in addition to their [WorkloadContext].
    final class Plan {
        private final Keyspace keys = new Keyspace(context.profile(), context.random());
        private final RequestGenerator requests =
                new RequestGenerator(context.profile(), keys, context.observedState(), context.random());
        private final TxnGenerator txnGenerator = new TxnGenerator(
                context.profile().historicalReads(), keys, context.observedState(), requests, context.random());

        /// Returns whether clients must stop making new calls.
        boolean isStopped() {
            return stopped;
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
        void addFinalReads(int delta) {
            pendingFinalReads += delta;
        }

        /// Records the error of a call made as root.
        void onRootError(String text) {
            rootToken.onError(text);
        }

        /// Starts renewing a lease for a while, unless the limit of keep-alive clients is reached.
        void keepAlive(long lease) {
            if (keepAliveClients < context.profile().clients()) {
                keepAliveClients++;
                new KeepAliveClient(context, this, lease, () -> keepAliveClients--).start();
            }
        }

        boolean wantsSnapshots() {
            return snapshotListener != null;
        }

        void onSnapshotSaved(String member, ByteString snapshot) {
            if (snapshotListener != null) {
                snapshotListener.accept(member, snapshot);
            }
        }

        /// Reports a member that has long ignored all progress requests on a watch stream.
        void reportProgressTimeout(String member) {
            progressTimeoutListener.accept(member);
        }
    }

    /// Passes each saved snapshot to `listener`, with the member's name. The bytes are those that etcd's client would
    /// write to a file, including the trailing checksum. By default snapshots are discarded.
    public void onSnapshot(BiConsumer<String, ByteString> listener) {
        snapshotListener = listener;
    }

    /// Passes to `listener` the name of each member that ignores repeated progress requests after [#stop]. By default
    /// the client only switches to another member.
    public void onProgressTimeout(Consumer<String> listener) {
        progressTimeoutListener = listener;
    }

    /// Starts all clients. Must be called only once.
    public void start() {
        for (int i = 0; i < profile.clients(); i++) {
            new Client(context, plan).start();
        }
        if (profile.users() > 0) {
            var admin = new Administrator(context, plan, endpoints, rootToken);
            administrator = admin;
            admin.start();
            for (int i = 0; i < profile.users(); i++) {
                new RestrictedUser(context, plan, endpoints, admin, Administrator.user(i)).start();
            }
        }
        if (profile.watchers() > 0) {
            watchClients.add(new WatchClient(context, plan, 1, WatchClient.Mode.ALL_EVENTS));
        }
        for (int i = 0; i < profile.watchStreams(); i++) {
            int size = profile.watchers() / profile.watchStreams()
                    + (i < profile.watchers() % profile.watchStreams() ? 1 : 0);
            if (size > 0) {
                watchClients.add(new WatchClient(context, plan, size, WatchClient.Mode.RANDOM));
            }
        }
        watchClients.forEach(WatchClient::start);
    }

    /// Changes how often clients request compactions.
    ///
    /// @param weight the weight, as in [Profile#weights]; 0 for never
    public void setCompactionWeight(int weight) {
        profile = profile.with(OperationKind.COMPACT, weight);
    }

    /// Disables leadership transfers, defragmentation and call timeouts, so that a call without a response never
    /// ends. Call this after the faults have stopped.
    public void disableDisruptions() {
        profile = profile.withoutDisruptions();
    }

    /// Stops new calls. Calls in flight continue until they complete or time out. Watches stay open until the end
    /// of the history and resume at another member if their stream breaks, but none is created or canceled. Auth
    /// stays unchanged until [#stopAndDisableAuth].
    public void stop() {
        stopped = true;
    }

    /// Like [#stop], and also disables auth.
    public void stopAndDisableAuth() {
        stopped = true;
        disableAuth = true;
    }

    /// Reads all keys linearizably, retrying until it succeeds, so that the history shows whether every
    /// acknowledged write survived. Call this after [#stopAndDisableAuth], once the faults have stopped.
    public void readAll() {
        new Client(context, plan).readAll();
    }

    /// Returns whether, after [#stopAndDisableAuth], every call has an outcome and auth is disabled.
    public boolean isIdle() {
        boolean isAuthDisabled = administrator == null || administrator.isDone();
        return stopped && recorder.inFlight() == 0 && pendingFinalReads == 0 && isAuthDisabled;
    }

    /// Records a revision that no client created, such as a lease expiry. Watches must receive it too.
    public void observeRevision(long revision) {
        context.observedState().observeRevision(revision);
    }

    /// Records that a lease has ended. Clients rarely observe this themselves, because most leases have no keys
    /// left when they end.
    public void recordLeaseEnd(long lease) {
        recorder.recordLeaseEnd(lease);
    }

    /// Returns whether, after [#stopAndDisableAuth], every call has an outcome and every watch is running and has
    /// received all events up to the newest observed revision. Without bookmarks ([Profile.Progress]) the latter
    /// cannot be verified, so the caller should wait a little longer.
    ///
    /// @throws IllegalStateException if a member sent a response for a watch that was never requested
    public boolean isSettled() {
        recorder.requireNoStrays();
        return isIdle() && watchClients.stream().allMatch(WatchClient::isSettled);
    }

    /// Returns the history so far.
    ///
    /// @param settled see [History#isSettled]
    /// @param members see [History#maxMembers]
    public History history(boolean settled, int members) {
        return recorder.history(settled, members);
    }

    /// Returns the outcome counts so far.
    public OutcomeCounts outcomeCounts() {
        return recorder.outcomeCounts();
    }

    /// Returns the increments of each counter. Its value must lie between `acknowledged` and `acknowledged + open`.
    public Map<ByteString, Count> counts() {
        return counts.toMap();
    }
}
