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
    private final List<WatchClient> lines = new ArrayList<>();
    private final RootToken pass = new RootToken();
    private final Endpoints endpoints;
    private @Nullable Administrator administrator;
    private @Nullable BiConsumer<String, ByteString> snapshots;
    private Consumer<String> silence = _ -> {};
    private Profile profile;
    private int keepers;
    private int reading;
    private boolean over;
    private boolean opened;

    /// How often clients have raised a counter.
    ///
    /// @param acknowledged times that somebody was told so
    /// @param open         times that it may have been, or may still be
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
        return endpoint == null ? null : new Endpoint(endpoint.member(), pass.on(endpoint.channel()));
    }

    /// The same way, for whoever wants to be root at its end whether access control is on or off.
    public Channel asRoot(Channel channel) {
        return pass.on(channel);
    }

    /// What clients have in common beyond their [WorkloadContext].
    final class Plan {
        private final Keyspace keys = new Keyspace(context.profile(), context.random());
        private final RequestGenerator requests =
                new RequestGenerator(context.profile(), keys, context.lore(), context.random());
        private final TxnGenerator txnGenerator =
                new TxnGenerator(context.profile().pastInTxns(), keys, context.lore(), requests, context.random());

        /// Nothing new is begun.
        boolean isOver() {
            return over;
        }

        /// Access control is to be off, for good.
        boolean isOpened() {
            return opened;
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

        /// Somebody begins, or ends, to read everything until he is answered.
        void reads(int more) {
            reading += more;
        }

        /// Somebody who came as root was told this.
        void told(String text) {
            pass.told(text);
        }

        /// Has a lease kept alive for a while, unless enough are.
        void keepAlive(long lease) {
            if (keepers < context.profile().clients()) {
                keepers++;
                new KeepAliveClient(context, this, lease, () -> keepers--).begin();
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

        /// A member has left all questions on a watch stream unanswered, for long.
        void silent(String member) {
            silence.accept(member);
        }
    }

    /// Hands every snapshot that a client saves to `to`, with the name of the member that it is of: the bytes
    /// that etcd's own client would write to a file, with the checksum at their end. Without this they are
    /// thrown away.
    public void onSnapshot(BiConsumer<String, ByteString> to) {
        snapshots = to;
    }

    /// Tells `to` the name of each member that does not say how far watches are, though it was asked again and
    /// again after [#stop]. Without this their client just looks elsewhere.
    public void onSilence(Consumer<String> to) {
        silence = to;
    }

    /// Lets all clients begin. Once only.
    public void begin() {
        for (int i = 0; i < profile.clients(); i++) {
            new Client(context, plan).begin();
        }
        if (profile.users() > 0) {
            var one = new Administrator(context, plan, endpoints, pass);
            administrator = one;
            one.begin();
            for (int i = 0; i < profile.users(); i++) {
                new RestrictedUser(context, plan, endpoints, one, Administrator.user(i)).begin();
            }
        }
        if (profile.watchers() > 0) {
            lines.add(new WatchClient(context, plan, 1, WatchClient.Mode.WITNESS));
        }
        for (int i = 0; i < profile.watchStreams(); i++) {
            int size = profile.watchers() / profile.watchStreams()
                    + (i < profile.watchers() % profile.watchStreams() ? 1 : 0);
            if (size > 0) {
                lines.add(new WatchClient(context, plan, size, WatchClient.Mode.VARIED));
            }
        }
        lines.forEach(WatchClient::begin);
    }

    /// Lets clients ask for compactions more often or more seldom from now on.
    ///
    /// @param share as in [Profile#shares]; 0 for never
    public void compact(int share) {
        profile = profile.with(OperationKind.COMPACT, share);
    }

    /// From now on nobody asks for what moves leaders or has a member write its file anew, and nobody gives up a
    /// call: one that is never answered never ends. For when troubles are over.
    public void goOnInPeace() {
        profile = profile.inPeace();
    }

    /// No new calls from now on. Those under way go on until they are answered or given up. Watches end with
    /// the history: one whose stream breaks goes on at another member, and none is ended or begun. Access control
    /// stays as it is until [#end].
    public void stop() {
        over = true;
    }

    /// As [#stop], and access control is turned off.
    public void end() {
        over = true;
        opened = true;
    }

    /// Has everything read once more, linearizably, by somebody who asks until he is answered: so that the
    /// history shows at its end whether all that was acknowledged is still there. For after [#end], when
    /// troubles are over.
    public void readAll() {
        new Client(context, plan).readAll();
    }

    /// After [#end]: every call has its outcome, and nobody is asked who he is.
    public boolean isIdle() {
        boolean open = administrator == null || administrator.isDone();
        return over && recorder.underWay() == 0 && reading == 0 && open;
    }

    /// The store has come to a revision by itself, as when leases run out: watches are to be told of that,
    /// too.
    public void reached(long revision) {
        context.lore().reached(revision);
    }

    /// A lease is gone for whoever asks from now on. Clients seldom notice that by themselves: most leases have no
    /// keys any more when they end.
    public void leaseEnded(long lease) {
        recorder.leaseEnded(lease);
    }

    /// After [#end]: every call has its outcome, and every watch runs and has been told of everything up to
    /// the newest revision that anybody has heard of. Without bookmarks ([Profile.Progress]) the latter can't
    /// be known: wait a while longer.
    ///
    /// @throws IllegalStateException when members said what no history can hold: something about a watch that
    ///                               nobody asked for
    public boolean isSettled() {
        recorder.requireNoStrays();
        return isIdle() && lines.stream().allMatch(WatchClient::isSettled);
    }

    /// All of it until now.
    ///
    /// @param settled see [History#settled]
    /// @param members see [History#members]
    public History history(boolean settled, int members) {
        return recorder.history(settled, members);
    }

    /// What was done until now.
    public OutcomeCounts tally() {
        return recorder.tally();
    }

    /// How often each counter was raised: its value lies between what was acknowledged and that plus what is
    /// open.
    public Map<ByteString, Count> counts() {
        return counts.all();
    }
}
