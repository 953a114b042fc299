package dev.cetera.node.spi;

import dev.cetera.auth.Bcrypt;
import dev.cetera.auth.PasswordHasher;
import dev.cetera.cluster.UrlResolver;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.token.TokenProvider;
import dev.cetera.version.PresentedRelease;
import dev.cetera.version.Releases;
import dev.cetera.wal.WalOptions;
import java.security.SecureRandom;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/// The dependencies that an [dev.cetera.node.engine.Engine] gets from its owner: all sources of nondeterminism and the
/// lifecycle callbacks. Immutable; each `copyWith` method returns a copy.
public final class NodeEnvironment implements Cloneable {
    private final TimeSource time;
    private final RaftTransport transport;
    private final PeerClient peerClient;
    private final Metrics metrics;
    private final long seed;
    private final Consumer<Throwable> onFatalError;

    private PresentedRelease release = new PresentedRelease(Releases.OLDEST);
    private WalOptions walOptions = WalOptions.DEFAULTS;
    private LogLimits logLimits = LogLimits.DEFAULTS;
    private NodeLimits nodeLimits = NodeLimits.DEFAULTS;
    private TokenProvider tokenProvider = TokenProvider.none();
    private PasswordHasher passwordHasher = new Bcrypt(Bcrypt.COST, new SecureRandom());
    private UrlResolver urlResolver = UrlResolver.NONE;
    private CatchUpProgress catchUp;
    private Executor readExecutor = Runnable::run;
    private int rebuildThreads = 1;
    private Executor compactionScheduler = _ -> {};
    private Runnable onPublished = () -> {};
    private Runnable onRemoved = () -> {};

    private NodeEnvironment(
            TimeSource time,
            RaftTransport transport,
            PeerClient peerClient,
            Metrics metrics,
            long seed,
            Consumer<Throwable> onFatalError) {
        this.time = time;
        this.transport = transport;
        this.peerClient = peerClient;
        this.metrics = metrics;
        this.seed = seed;
        this.onFatalError = onFatalError;
        this.catchUp = new CatchUpProgress(time);
    }

    /// Creates an environment that reports only fatal errors and continues each read on the thread that unblocks
    /// it.
    ///
    /// @param transport carries raft messages to other members
    /// @param peerClient sends all other peer requests
    /// @param seed seeds the election timeouts
    /// @param onFatalError called once if the member cannot continue; the owner must stop it at once
    public static NodeEnvironment of(
            TimeSource time,
            RaftTransport transport,
            PeerClient peerClient,
            Metrics metrics,
            long seed,
            Consumer<Throwable> onFatalError) {
        return new NodeEnvironment(time, transport, peerClient, metrics, seed, onFatalError);
    }

    private NodeEnvironment copyWith(Consumer<NodeEnvironment> change) {
        try {
            var copy = (NodeEnvironment) clone();
            change.accept(copy);
            return copy;
        } catch (CloneNotSupportedException e) {
            throw new AssertionError(e);
        }
    }

    /// Sets the holder of the release that the member presents. Its value is accurate once bootstrap has finished.
    public NodeEnvironment withRelease(PresentedRelease presented) {
        return copyWith(copy -> copy.release = presented);
    }

    /// Sets how the WAL is split into segments.
    public NodeEnvironment withWalOptions(WalOptions options) {
        return copyWith(copy -> copy.walOptions = options);
    }

    /// Sets how much of the raft log stays in memory.
    public NodeEnvironment withLogLimits(LogLimits limits) {
        return copyWith(copy -> copy.logLimits = limits);
    }

    /// Sets the limits on work in flight.
    public NodeEnvironment withLimits(NodeLimits limits) {
        return copyWith(copy -> copy.nodeLimits = limits);
    }

    /// Sets the provider of client auth tokens.
    public NodeEnvironment withTokens(TokenProvider provider) {
        return copyWith(copy -> copy.tokenProvider = provider);
    }

    /// Sets the password hasher.
    public NodeEnvironment withPasswordHasher(PasswordHasher hasher) {
        return copyWith(copy -> copy.passwordHasher = hasher);
    }

    /// Sets the object in which the member records how far it has caught up, from before its files are opened.
    public NodeEnvironment withCatchUp(CatchUpProgress progress) {
        return copyWith(copy -> copy.catchUp = progress);
    }

    /// Sets the function that replaces a URL's host name with its address. It returns the URL unchanged if the host
    /// is already an address or cannot be resolved. It may block, and only [dev.cetera.node.engine.Engine#open]
    /// calls it.
    public NodeEnvironment withUrlResolver(UrlResolver resolver) {
        return copyWith(copy -> copy.urlResolver = resolver);
    }

    /// Sets the executor that continues linearizable reads. It never gets more tasks than there are waiting
    /// readers.
    public NodeEnvironment withReadExecutor(Executor executor) {
        return copyWith(copy -> copy.readExecutor = executor);
    }

    /// Sets the number of threads that rebuild the key index. The default of 1 is deterministic.
    public NodeEnvironment withRebuildThreads(int threads) {
        return copyWith(copy -> copy.rebuildThreads = threads);
    }

    /// Sets the executor that runs the next step of a compaction after a pause.
    public NodeEnvironment withCompactionScheduler(Executor scheduler) {
        return copyWith(copy -> copy.compactionScheduler = scheduler);
    }

    /// Sets the callback that runs once, when this member's attributes are published and it may serve clients.
    public NodeEnvironment withOnPublished(Runnable callback) {
        return copyWith(copy -> copy.onPublished = callback);
    }

    /// Sets the callback that runs once if this member is permanently removed. The owner must then stop it
    /// gracefully.
    public NodeEnvironment withOnRemoved(Runnable callback) {
        return copyWith(copy -> copy.onRemoved = callback);
    }

    public PresentedRelease release() {
        return release;
    }

    public TimeSource time() {
        return time;
    }

    public RaftTransport transport() {
        return transport;
    }

    public PeerClient peers() {
        return peerClient;
    }

    public long seed() {
        return seed;
    }

    public Consumer<Throwable> onFatalError() {
        return onFatalError;
    }

    public WalOptions walOptions() {
        return walOptions;
    }

    public LogLimits logLimits() {
        return logLimits;
    }

    public NodeLimits limits() {
        return nodeLimits;
    }

    public TokenProvider tokens() {
        return tokenProvider;
    }

    public PasswordHasher passwordHasher() {
        return passwordHasher;
    }

    public CatchUpProgress catchUp() {
        return catchUp;
    }

    public Metrics metrics() {
        return metrics;
    }

    public UrlResolver urlResolver() {
        return urlResolver;
    }

    public Executor readExecutor() {
        return readExecutor;
    }

    public int rebuildThreads() {
        return rebuildThreads;
    }

    public Executor compactionScheduler() {
        return compactionScheduler;
    }

    public Runnable onPublished() {
        return onPublished;
    }

    public Runnable onRemoved() {
        return onRemoved;
    }
}
