package dev.cetera.node.request;

import dev.cetera.config.MemberSetting;
import dev.cetera.node.Availability;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.V2Backend;
import dev.cetera.node.apply.SlowRequestLogger;
import dev.cetera.node.autopilot.Autopilot;
import dev.cetera.node.autopilot.Observer;
import dev.cetera.node.engine.Consensus;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.task.BackgroundTasks;
import org.jspecify.annotations.Nullable;

/// The request handlers of a member, which the [LocalNode]s of all callers share. Immutable.
///
/// @param autopilot null without `--autopilot`
record RequestHandlers(
        RaftRequests proposals,
        MemberRequests members,
        LearnerPromotions promotions,
        DowngradeRequests downgrades,
        ReleaseRequests releases,
        KeyRequests keys,
        LeaseRequests leases,
        MaintenanceRequests maintenance,
        AuthRequests auth,
        Authenticator authenticator,
        V2Backend v2,
        Consensus consensus,
        Availability availability,
        BackgroundTasks tasks,
        Observer observer,
        @Nullable Autopilot autopilot) {
    /// Gives each handler the parts of the engine that it uses. [LocalNode] describes the executors.
    static RequestHandlers of(
            Engine engine,
            BlockingExecutor executor,
            BlockingExecutor passwordExecutor,
            BlockingExecutor maintenanceExecutor,
            BlockingExecutor hashExecutor) {
        var state = engine.state();
        var config = state.config();
        var environment = engine.environment();
        var proposer = engine.proposer();
        var tasks = engine.tasks();
        var requests = new RaftRequests(proposer, engine.consensus(), environment.time(), environment.metrics());
        var peerVersions = new PeerVersions(state, environment.transport(), environment.peers());
        var autopilot = config.settings().get(MemberSetting.AUTOPILOT)
                ? new Autopilot(engine, passwordExecutor, maintenanceExecutor)
                : null;
        return new RequestHandlers(
                requests,
                new MemberRequests(state, requests, config, environment.transport(), environment.time()),
                new LearnerPromotions(state, proposer, tasks.leaderForwarder(), environment, requests),
                new DowngradeRequests(state, proposer, requests),
                new ReleaseRequests(state, proposer, tasks.releaseUpgrader(), requests),
                new KeyRequests(
                        state.machine(),
                        engine.sortMemory(),
                        requests,
                        executor,
                        environment.time(),
                        environment.metrics(),
                        new SlowRequestLogger(config.slowApplyNanos())),
                new LeaseRequests(
                        state.machine(),
                        tasks.leaseRouter(),
                        engine.sortMemory(),
                        engine::newLeaseId,
                        requests,
                        peerVersions,
                        executor),
                new MaintenanceRequests(
                        state, engine.shutdown()::fail, environment, requests, hashExecutor, maintenanceExecutor),
                new AuthRequests(state, environment.passwordHasher(), requests, peerVersions, passwordExecutor),
                new Authenticator(
                        state,
                        engine.consensus(),
                        engine.failover().availability(),
                        proposer,
                        tasks,
                        environment,
                        passwordExecutor),
                new V2Requests(state, proposer, environment.passwordHasher(), passwordExecutor),
                engine.consensus(),
                engine.failover().availability(),
                tasks,
                autopilot == null ? Observer.of(engine) : autopilot.observer(),
                autopilot);
    }
}
