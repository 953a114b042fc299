package dev.cetera.node.join;

import dev.cetera.api.ceterapb.JoinRequest;
import dev.cetera.api.ceterapb.JoinResponse;
import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.cluster.BadClusterException;
import dev.cetera.cluster.InitialCluster;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.UrlResolver;
import dev.cetera.config.Clustering;
import dev.cetera.config.MemberSetting;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.golang.GoDuration;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.CompletableFutures;
import dev.cetera.node.StartException;
import dev.cetera.node.bootstrap.AutopilotFile;
import dev.cetera.node.bootstrap.ClusterHistory;
import dev.cetera.node.bootstrap.NewDirectory;
import dev.cetera.node.bootstrap.RestoredBackend;
import dev.cetera.node.spi.AutopilotAction;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.raft.HardState;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.Snapshot;
import dev.cetera.wal.Wal;
import dev.cetera.wal.WalOptions;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Gives a member without usable data a new identity and WAL. Its owner serves [#report] on the peer URLs, calls
/// [#attempt] until it succeeds, and then starts the member as at any restart. A crash at any point is safe.
///
/// Thread-safe, but attempts must not overlap.
public final class Joiner {
    /// See [JoinPlanner#listenPeriodElapsed]. In election timeouts.
    private static final int LISTEN_ELECTIONS = 2;

    private static final String REQUESTED_PREFIX = "asked to join; ";
    private static final Log LOG = Log.of("autopilot");

    /// What a joiner gets from its owner.
    ///
    /// @param random draws the member ID; it must not repeat after a loss of the disk
    /// @param bootstrapPermission whether the member may take part in a bootstrap
    /// @param urlResolver used only before a bootstrap
    public record Environment(
            Disk disk,
            WalOptions walOptions,
            TimeSource time,
            RandomGenerator random,
            Consumer<AutopilotAction> onAction,
            Signer signer,
            BootstrapPermission bootstrapPermission,
            UrlResolver urlResolver) {
        /// Creates the environment of a member that has no certificate, and may bootstrap.
        public Environment(
                Disk disk,
                WalOptions walOptions,
                TimeSource time,
                RandomGenerator random,
                Consumer<AutopilotAction> onAction) {
            this(
                    disk,
                    walOptions,
                    time,
                    random,
                    onAction,
                    request -> request,
                    new BootstrapPermission.Allowed(),
                    UrlResolver.NONE);
        }
    }

    /// Adds the member's client certificate to a join request.
    @FunctionalInterface
    public interface Signer {
        JoinRequest sign(JoinRequest request) throws IOException;
    }

    private final Disk disk;
    private final MemberConfig config;
    private final Environment environment;
    private final NewDirectory directory;
    private final long pauseNanos;
    private final long createdNanos;
    private final KnownUrls knownUrls = new KnownUrls();

    /// When the first attempt began. The owner serves the peer URLs from then on.
    private volatile @Nullable Long startNanos;

    private volatile long id;
    private volatile ClusterIdentity identity;
    private volatile boolean joinRequested;
    private volatile boolean advertisedUrlsChecked;
    private volatile String damage;
    private volatile AutopilotFile stored;
    private volatile String loggedStatus = "";

    private Joiner(MemberConfig config, Environment environment, AutopilotFile stored, String damage)
            throws IOException {
        this.disk = environment.disk();
        this.config = config;
        this.environment = environment;
        this.directory = new NewDirectory(disk, config, environment.walOptions());
        this.stored = stored;
        this.damage = damage;
        this.id = stored.joinId() != 0 ? stored.joinId() : randomId(environment);
        this.identity = ClusterIdentity.of(
                config,
                id,
                damage.isEmpty()
                        ? 0
                        : ClusterHistory.read(disk, config.memberDir()).clusterId());
        this.pauseNanos = damage.isEmpty()
                ? 0
                : Damage.pauseNanos(disk, config, damage, environment.time().unixNanos());
        this.createdNanos = environment.time().nanos();
        addKnownUrls(stored.knownPeerUrls());
    }

    private static long randomId(Environment environment) {
        return environment.random().nextLong() | 1;
    }

    /// Examines the data directory.
    ///
    /// @param openFailure why the last attempt to open the directory has failed, or empty
    /// @return null if the member should start from its directory
    public static @Nullable Joiner open(MemberConfig config, Environment environment, String openFailure)
            throws IOException {
        var disk = environment.disk();
        var stored = AutopilotFile.read(disk, config.memberDir());
        var damage = openFailure.isEmpty() ? stored.damage() : openFailure;
        boolean forced = config.clustering().restart() == Clustering.Restart.ALONE;
        if (RestoredBackend.hasWal(disk, config) && (damage.isEmpty() || forced)) {
            if (stored.joinId() == 0 || !isUnfinished(disk, config)) {
                var runningState = new AutopilotFile(0, "", stored.knownPeerUrls(), stored.members());
                if (!runningState.equals(stored)) {
                    runningState.write(disk, config.memberDir());
                }
                return null;
            }
            Damage.deleteFiles(disk, config.effectiveWalDir());
        }
        var joiner = new Joiner(config, environment, stored, damage.isEmpty() ? orphanedBackend(disk, config) : damage);
        joiner.directory.prepare();
        if (stored.equals(AutopilotFile.NONE)) {
            // A crash may have followed the rename of the old directory.
            joiner.addKnownUrls(AutopilotFile.read(disk, Damage.copyDir(config)).knownPeerUrls());
        }
        joiner.store(List.of(), false);
        if (!joiner.damage.isEmpty()) {
            LOG.error("this member's data is damaged, and autopilot will replace it: " + joiner.damage);
        }
        return joiner;
    }

    /// Returns whether a crash interrupted the creation of the WAL, which then has no vote and no term. Its ID may be
    /// one from `member add`, which a start without this volume has taken since.
    private static boolean isUnfinished(Disk disk, MemberConfig config) {
        try {
            return Wal.readUncommitted(disk, config.effectiveWalDir(), Wal.SnapshotMark.NONE)
                    .hardState()
                    .equals(HardState.NONE);
        } catch (IOException _) {
            return false; // the start reports it
        }
    }

    /// Returns the damage of a directory that has a backend but no WAL, or an empty string.
    private static String orphanedBackend(Disk disk, MemberConfig config) throws IOException {
        if (!disk.exists(config.backendFile()) || disk.size(config.backendFile()) == 0) {
            return "";
        }
        try (var backend = Snapshot.of(disk, config.backendFile())) {
            return backend.has(Bucket.META) && backend.consistentIndex() != 0
                    ? config.backendFile() + " has data, and there is no WAL in " + config.effectiveWalDir()
                    : "";
        } catch (CorruptionException e) {
            return String.valueOf(e.getMessage());
        }
    }

    /// Returns the response to `/members/report`.
    public MemberReport report() {
        boolean mayBootstrap =
                identity.mayBootstrap() && environment.bootstrapPermission() instanceof BootstrapPermission.Allowed;
        return MemberReport.newBuilder()
                .setState(damage.isEmpty() ? MemberReport.State.EMPTY : MemberReport.State.DAMAGED)
                .setID(id)
                .setName(config.name())
                .setAutopilot(true)
                .setInitialCluster(mayBootstrap ? identity.initialCluster().toString() : "")
                .addAllKnownPeerURLs(knownUrls.ownClusterUrls())
                .addAllTokenHashes(identity.tokenHashes())
                .setActivity(loggedStatus)
                .build();
    }

    /// Records the peer URLs of members of a running cluster, such as those that dial this one. Ignores invalid ones.
    public void addKnownUrls(List<String> peerUrls) {
        knownUrls.addAll(peerUrls);
    }

    /// Queries the contacts once, and takes the next step.
    ///
    /// @param ioExecutor runs the disk I/O
    /// @return whether the directory is ready. Fails with an [IOException] if the member cannot start
    public CompletableFuture<Boolean> attempt(PeerClient client, Executor ioExecutor) {
        long now = environment.time().nanos();
        long start = Objects.requireNonNullElse(startNanos, now);
        startNanos = start;
        // Evaluated first, so that the queries cover every member that dialed this one during that time.
        boolean listenPeriodElapsed = now - start >= LISTEN_ELECTIONS * config.electionNanos();
        var queries = knownUrls.toQuery(identity).stream()
                .map(url -> Contact.query(client, url))
                .toList();
        return CompletableFutures.all(queries)
                .thenComposeAsync(
                        contacts -> {
                            try {
                                return planAndExecute(contacts, listenPeriodElapsed, client, ioExecutor);
                            } catch (IOException e) {
                                return CompletableFuture.failedFuture(e);
                            }
                        },
                        ioExecutor);
    }

    private CompletableFuture<Boolean> planAndExecute(
            List<Contact> responses, boolean listenPeriodElapsed, PeerClient client, Executor ioExecutor)
            throws IOException {
        // A name in --join may resolve to this member itself.
        var others = responses.stream()
                .filter(contact -> contact.report() == null || contact.report().getID() != id)
                .toList();
        var contacts = knownUrls.filterResponses(others, identity);
        store(List.of(), false);
        var planner = new JoinPlanner(
                report(),
                identity,
                contacts,
                knownUrls.foreign(),
                listenPeriodElapsed,
                joinRequested,
                environment.bootstrapPermission());
        switch (planner.decide()) {
            case JoinPlanner.Wait(var reason) -> logStatus("autopilot is " + reason);
            case JoinPlanner.NewId() -> {
                id = randomId(environment);
                identity = ClusterIdentity.of(config, id, identity.clusterId());
                store(List.of(), false);
            }
            case JoinPlanner.Fail(var reason) -> throw abortJoin(reason);
            case JoinPlanner.RefuseBootstrap(var message) -> throw new StartException(message);
            case JoinPlanner.NoPeers() -> throw new StartException(damage + "; no other member is known to replace it");
            case JoinPlanner.SendJoinRequest request -> {
                if (mayReplaceDirectory(contacts)) {
                    return sendJoinRequest(request, client, ioExecutor);
                }
            }
            case JoinPlanner.Bootstrap(var cluster) -> {
                if (checkAdvertisedUrls()) {
                    bootstrap(cluster);
                    return CompletableFuture.completedFuture(true);
                }
            }
            case JoinPlanner.Start start -> {
                if (start.id() == id || mayReplaceDirectory(contacts)) {
                    start(start, planner.history());
                    return CompletableFuture.completedFuture(true);
                }
            }
        }
        return CompletableFuture.completedFuture(false);
    }

    /// Returns whether a damaged directory, if any, may now be replaced, and otherwise logs what the member waits for.
    private boolean mayReplaceDirectory(List<Contact> contacts) throws IOException {
        if (damage.isEmpty()) {
            return true;
        }
        if (environment.time().nanos() - createdNanos < pauseNanos) {
            logStatus("autopilot is waiting for " + GoDuration.format(pauseNanos)
                    + " before it replaces this member again; check the disk of " + config.dataDir());
            return false;
        }
        long neededBytes = Damage.neededBytes(disk, config, Contact.backendBytes(contacts), environment.walOptions());
        if (!Damage.hasSpace(disk, config, neededBytes)) {
            logStatus("autopilot is waiting for " + Math.ceilDiv(neededBytes, 1 << 20) + " MiB of free space in "
                    + config.dataDir()
                    + ", for a new copy beside the damaged one; free that space, or stop the member, move "
                    + config.memberDir() + (config.walDir() == null ? "" : " and " + config.effectiveWalDir())
                    + " to another disk, and start it");
            return false;
        }
        return true;
    }

    private CompletableFuture<Boolean> sendJoinRequest(
            JoinPlanner.SendJoinRequest plan, PeerClient client, Executor ioExecutor) throws IOException {
        directory.checkLearners(plan.cluster().members(), plan.release());
        store(List.of(), plan.hasLeader());
        joinRequested = joinRequested || plan.hasLeader();
        var request = JoinRequest.newBuilder()
                // A damaged member that has not stored its ID must not be admitted, and only learns why it waits.
                .setID(stored.joinId())
                .setClusterID(plan.cluster().clusterId())
                .setName(config.name())
                .addAllPeerURLs(config.peerUrls())
                .setUser(config.settings().get(MemberSetting.JOIN_USER))
                .setPassword(config.settings().get(MemberSetting.JOIN_PASSWORD))
                .build();
        var signed = environment.signer().sign(request);
        var pending = plan.autopilotContacts().stream()
                .map(contact ->
                        client.join(contact.url(), signed).exceptionally(_ -> JoinResponse.getDefaultInstance()))
                .toList();
        return CompletableFutures.all(pending)
                .thenApplyAsync(
                        responses -> {
                            for (var response : responses) {
                                if (response.getRefused() && request.getID() != 0) {
                                    throw new CompletionException(abortJoin(response.getReason()));
                                }
                            }
                            if (!loggedStatus.startsWith(REQUESTED_PREFIX)) {
                                logStatus(REQUESTED_PREFIX + "waiting for the decision of the cluster");
                            }
                            responses.stream()
                                    .filter(response -> !response.getRefused()
                                            && !response.getReason().isEmpty())
                                    .findFirst()
                                    .ifPresent(response -> logStatus(REQUESTED_PREFIX + "the cluster reports: "
                                            + response.getReason().replaceAll("\\p{Cntrl}", ".")));
                            return false;
                        },
                        ioExecutor);
    }

    /// Forgets the ID, so that a start with corrected flags begins anew.
    private IOException abortJoin(String reason) {
        var error = new StartException("cannot join the cluster: " + reason.replaceAll("\\p{Cntrl}", "."));
        try {
            new AutopilotFile(0, stored.damage(), knownUrls.ownClusterUrls(), List.of())
                    .write(disk, config.memberDir());
        } catch (IOException e) {
            error.addSuppressed(e);
        }
        return error;
    }

    /// Checks that `--initial-cluster` lists this member's URLs, and not those of a host whose settings were
    /// copied.
    ///
    /// @return false if the plan may be outdated, because lookups can take long
    private boolean checkAdvertisedUrls() throws StartException {
        var cluster = identity.initialCluster();
        if (advertisedUrlsChecked || cluster.urls(config.name()).equals(config.peerUrls())) {
            return true;
        }
        try {
            cluster.checkAdvertised(config.name(), config.peerUrls(), environment.urlResolver());
        } catch (BadClusterException e) {
            throw new StartException(String.valueOf(e.getMessage()), e);
        }
        advertisedUrlsChecked = true;
        return false;
    }

    private void bootstrap(InitialCluster.Resolved cluster) throws IOException {
        AutopilotAction.BOOTSTRAP.record(
                environment.onAction(),
                "bootstrapping cluster " + MemberId.text(cluster.clusterId())
                        + ", because all initial members are empty");
        new ClusterHistory(cluster.clusterId(), List.of(), List.of(ClusterHistory.tokenHash(config.clusterToken())))
                .withMembers(cluster.members())
                .write(disk, config.memberDir());
        directory.bootstrap(id, cluster);
        finish(List.of());
    }

    private void start(JoinPlanner.Start plan, ClusterHistory history) throws IOException {
        var members = plan.cluster().members();
        directory.checkLearners(members, plan.release());
        if (!damage.isEmpty()) {
            store(List.of(), true);
            AutopilotAction.SET_ASIDE.record(
                    environment.onAction(),
                    "moving " + config.memberDir() + " to " + Damage.copyDir(config)
                            + ", because the cluster has replaced this damaged member");
            Damage.setAside(disk, config, environment.time().unixNanos());
            damage = "";
            directory.prepare();
        }
        store(members, false);
        history.withMembers(new ClusterHistory(plan.cluster().clusterId(), List.of(), List.of()))
                .write(disk, config.memberDir());
        AutopilotAction.JOIN.record(
                environment.onAction(),
                "starting as member " + MemberId.text(plan.id()) + ", which cluster "
                        + MemberId.text(plan.cluster().clusterId()) + " has added");
        directory.join(plan.id(), plan.cluster().clusterId(), plan.release());
        finish(members);
        Damage.keepIfIntact(disk, config, environment.time().unixNanos());
    }

    /// Deletes the ID from the file, so that it cannot be used again if only the WAL is lost.
    private void finish(List<Member> members) throws IOException {
        new AutopilotFile(0, "", knownUrls.ownClusterUrls(), members).write(disk, config.memberDir());
    }

    /// Stores what must survive a crash. Damage is stored only once a cluster may remove the old member: until then,
    /// the next start tries the directory again, which may be what the quorum needs.
    private void store(List<Member> members, boolean mayBeRemoved) throws IOException {
        boolean shouldPersistId = damage.isEmpty() || mayBeRemoved || stored.joinId() != 0;
        var next = new AutopilotFile(
                shouldPersistId ? id : 0, shouldPersistId ? damage : "", knownUrls.ownClusterUrls(), members);
        if (!next.equals(stored)) {
            next.write(disk, config.memberDir());
            stored = next;
        }
    }

    private void logStatus(String status) {
        if (!status.equals(loggedStatus)) {
            loggedStatus = status;
            LOG.warning(status);
        }
    }
}
