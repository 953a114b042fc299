package dev.cetera.node.autopilot;

import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.api.ceterapb.JoinRequest;
import dev.cetera.api.ceterapb.JoinResponse;
import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.Members;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.Callback;
import dev.cetera.node.CompletableFutures;
import dev.cetera.node.JoinCredentials;
import dev.cetera.node.StartException;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.engine.MemberState;
import dev.cetera.node.raft.ConfChangeResult;
import dev.cetera.node.raft.Proposer;
import dev.cetera.node.spi.AutopilotAction;
import dev.cetera.raft.ConfChange;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/// Runs a member's autopilot: observes the cluster while there may be work, and carries out one step at a time. A
/// healthy cluster without candidates is not queried.
///
/// Thread-safe: an atomic admits one round at a time.
public final class Autopilot {
    private static final long MIN_PAUSE_NANOS = 100_000_000L;
    private static final long MAX_PAUSE_NANOS = 2_000_000_000L;

    /// How many election timeouts may pass without a quorum before the log explains it. Starts take less.
    private static final int NO_QUORUM_GRACE_ELECTIONS = 5;

    private static final Log LOG = Log.of("autopilot");

    private final MemberState state;
    private final Proposer proposer;
    private final TimeSource time;
    private final Metrics metrics;
    private final Consumer<Throwable> fatal;
    private final Observer observer;
    private final JoinRequests joinRequests;
    private final QuotaTask quotaTask;
    private final HistoryRecorder recorder;
    private final Announcer announcer;
    private final ClaimCollector claimCollector;
    private final AtomicBoolean running = new AtomicBoolean();
    private final CompletableFuture<Void> promoted = new CompletableFuture<>();

    private volatile Plan lastPlan = Plan.NONE;
    private volatile List<String> loggedWaitReasons = List.of();
    private volatile long pauseNanos = MIN_PAUSE_NANOS;
    private volatile long nextRoundNanos;

    /// When a round last found a quorum, or a tick found a leader and no work.
    private volatile long quorumSeenNanos;

    /// Creates the autopilot of a member.
    ///
    /// @param passwordExecutor checks passwords
    /// @param maintenanceExecutor runs a defragmentation, and writes the history
    public Autopilot(Engine engine, BlockingExecutor passwordExecutor, BlockingExecutor maintenanceExecutor) {
        var environment = engine.environment();
        this.state = engine.state();
        this.proposer = engine.proposer();
        this.time = environment.time();
        this.metrics = environment.metrics();
        this.fatal = engine.shutdown()::fail;
        this.quotaTask = new QuotaTask(state, proposer, engine::isCompacting, time, metrics, maintenanceExecutor);
        this.recorder = new HistoryRecorder(state, engine.disk(), environment.transport(), time, maintenanceExecutor);
        this.announcer = new Announcer(state, time, environment.peers());
        this.claimCollector = new ClaimCollector(state, time, environment.peers(), recorder);
        this.observer = Observer.of(engine, quotaTask::activity, recorder::history);
        this.joinRequests =
                new JoinRequests(state, engine.consensus(), environment.passwordHasher(), time, passwordExecutor);
        this.nextRoundNanos = time.nanos();
        this.quorumSeenNanos = nextRoundNanos;
    }

    public Observer observer() {
        return observer;
    }

    /// Returns the cluster status, including the candidates.
    public CompletableFuture<ClusterStatusResponse> status() {
        return observer.observe(joinRequests.candidates()).thenApply(StatusResponses::of);
    }

    /// Returns a future that completes when this member is a voter.
    public CompletableFuture<Void> promoted() {
        checkPromoted();
        return promoted.copy();
    }

    private void checkPromoted() {
        var self = state.membership().member(state.memberId());
        if (self != null && !self.learner()) {
            promoted.complete(null);
        }
    }

    /// See [dev.cetera.node.PeerRequestHandler#join].
    public void join(JoinRequest request, JoinCredentials credentials, Callback<JoinResponse> callback) {
        if (state.status().leader() == 0) {
            var waits = lastPlan.waitReasons();
            callback.onSuccess(JoinResponse.newBuilder()
                    .setReason(waits.isEmpty() ? "waiting for a leader" : waits.getFirst())
                    .build());
            return;
        }
        joinRequests.add(request, credentials, Callback.andThen(callback, refusal -> {
            var response = lastPlan.responses().get(request.getID());
            if (!refusal.isEmpty()) {
                LOG.warning("refused the join request of " + Log.sanitize(request.getName()) + ": " + refusal);
                response = JoinResponse.newBuilder()
                        .setRefused(true)
                        .setReason(refusal)
                        .build();
            } else if (response == null) {
                nextRoundNanos = time.nanos();
                response = JoinResponse.getDefaultInstance();
            }
            callback.onSuccess(response);
        }));
    }

    /// Starts the work that is due. Called on every tick, from one thread.
    public void tick() {
        long now = time.nanos();
        checkPromoted();
        recorder.tick(now);
        claimCollector.tick(now);
        announcer.tick(now, recorder.history());
        if (state.status().leader() != 0) {
            quotaTask.tick();
        }
        if (now - nextRoundNanos < 0 || !running.compareAndSet(false, true)) {
            return;
        }
        var candidates = joinRequests.candidates();
        if (candidates.isEmpty() && !mayHaveWork()) {
            quorumSeenNanos = now;
            lastPlan = Plan.NONE;
            loggedWaitReasons = List.of();
            pauseNanos = MIN_PAUSE_NANOS;
            running.set(false);
            return;
        }
        var _ = observer.observe(candidates).thenCompose(this::planAndExecute).whenComplete((_, error) -> {
            if (error != null) {
                LOG.warning("an autopilot step failed and will be planned again: "
                        + CompletableFutures.unwrap(error).getMessage());
            }
            nextRoundNanos = time.nanos() + pauseNanos;
            running.set(false);
        });
    }

    private boolean mayHaveWork() {
        return state.status().leader() == 0
                || state.divergence() != null
                || !state.machine().alarms().list().isEmpty()
                || state.membership().members().stream().anyMatch(Member::learner);
    }

    private CompletableFuture<?> planAndExecute(Observation cluster) {
        long now = time.nanos();
        if (cluster.hasQuorum()) {
            quorumSeenNanos = now;
        }
        boolean inGracePeriod = !cluster.hasQuorum()
                && now - quorumSeenNanos
                        < NO_QUORUM_GRACE_ELECTIONS * state.config().electionNanos();
        var plan = inGracePeriod ? Plan.NONE : Planner.plan(cluster);
        pauseNanos = plan.equals(lastPlan) ? Math.min(pauseNanos * 3 / 2, MAX_PAUSE_NANOS) : MIN_PAUSE_NANOS;
        lastPlan = plan;
        boolean isCoordinator = cluster.coordinator() == cluster.self();
        if (isCoordinator || !cluster.hasQuorum() || state.divergence() != null) {
            plan.waitReasons().stream()
                    .filter(wait -> !loggedWaitReasons.contains(wait))
                    .forEach(wait -> LOG.warning("autopilot is " + wait));
            loggedWaitReasons = plan.waitReasons();
        }
        var step = plan.step();
        return step != null && (isCoordinator || step instanceof Plan.StopForRepair)
                ? execute(step)
                : CompletableFuture.completedFuture(null);
    }

    private CompletableFuture<?> execute(Plan.Step step) {
        return switch (step) {
            case Plan.Remove(long member, var description) ->
                reconfigure(AutopilotAction.REMOVE, description, request -> Members.remove(request, member));
            case Plan.Add(var member, var description) ->
                reconfigure(AutopilotAction.ADD, description, request -> Members.add(request, member));
            case Plan.Promote(long learner, var description) ->
                reconfigure(AutopilotAction.PROMOTE, description, request -> Members.promote(request, learner));
            case Plan.Disarm(var alarm, var description) -> disarm(alarm, description);
            case Plan.StopForRepair(var description) -> {
                AutopilotAction.STOP_FOR_REPAIR.record(metrics, description);
                fatal.accept(StartException.damaged("this member has diverged: " + state.divergence()));
                yield CompletableFuture.completedFuture(null);
            }
        };
    }

    private CompletableFuture<?> reconfigure(
            AutopilotAction action, String description, LongFunction<ConfChange> change) {
        action.record(metrics, description);
        return CompletableFutures.<ConfChangeResult>of(callback -> proposer.reconfigure(change, callback))
                .thenAccept(result -> {
                    if (result instanceof ConfChangeResult.Rejected(var reason)) {
                        LOG.warning("the cluster rejected the step of autopilot: " + reason);
                    }
                });
    }

    private CompletableFuture<?> disarm(AlarmMember alarm, String description) {
        AutopilotAction.DISARM.record(metrics, description);
        var request = InternalRaftRequest.newBuilder()
                .setAlarm(AlarmRequest.newBuilder()
                        .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                        .setMemberID(alarm.getMemberID())
                        .setAlarm(alarm.getAlarm()));
        return CompletableFutures.<Outcome<?>>of(callback -> proposer.propose(request, callback));
    }
}
