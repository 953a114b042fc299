package dev.cetera.node.spi;

import dev.cetera.auth.Bcrypt;
import dev.cetera.auth.PasswordHasher;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.token.TokenProvider;
import dev.cetera.version.PresentedRelease;
import dev.cetera.version.Releases;
import dev.cetera.wal.WalOptions;
import java.security.SecureRandom;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/// The dependencies that an [dev.cetera.node.engine.Engine] gets from its owner: all sources of nondeterminism and the
/// lifecycle callbacks. Immutable; each `with` method returns a copy.
public final class NodeEnvironment implements Cloneable {
    private final TimeSource time;
    private final RaftTransport transport;
    private final PeerClient peerClient;
    private final Metrics metrics;
    private final long seed;
    private final Consumer<Throwable> fatal;

    private PresentedRelease release = new PresentedRelease(Releases.DEFAULT);
    private WalOptions walOptions = WalOptions.DEFAULTS;
    private LogLimits logLimits = LogLimits.DEFAULTS;
    private NodeLimits nodeLimits = NodeLimits.DEFAULTS;
    private TokenProvider tokenProvider = TokenProvider.none();
    private PasswordHasher passwordHasher = new Bcrypt(Bcrypt.COST, new SecureRandom());
    private UnaryOperator<String> resolve = url -> url;
    private CatchUpProgress catchUp;
    private Executor reading = Runnable::run;
    private int rebuildThreads = 1;
    private Executor continueSoon = _ -> {};
    private Runnable beforePublished = () -> {};
    private Runnable published = () -> {};
    private Runnable removed = () -> {};

    private NodeEnvironment(
            TimeSource time,
            RaftTransport transport,
            PeerClient peerClient,
            Metrics metrics,
            long seed,
            Consumer<Throwable> fatal) {
        this.time = time;
        this.transport = transport;
        this.peerClient = peerClient;
        this.metrics = metrics;
        this.seed = seed;
        this.fatal = fatal;
        this.catchUp = new CatchUpProgress(time);
    }

    /// Creates an environment that reports only fatal errors and continues each read on the thread that unblocks
    /// it.
    ///
    /// @param transport carries raft messages to other members
    /// @param peerClient sends all other peer requests
    /// @param seed seeds the election timeouts
    /// @param fatal called once if the member cannot continue; the owner must stop it at once
    public static NodeEnvironment of(
            TimeSource time,
            RaftTransport transport,
            PeerClient peerClient,
            Metrics metrics,
            long seed,
            Consumer<Throwable> fatal) {
        return new NodeEnvironment(time, transport, peerClient, metrics, seed, fatal);
    }

    private NodeEnvironment with(Consumer<NodeEnvironment> change) {
        try {
            var other = (NodeEnvironment) clone();
            change.accept(other);
            return other;
        } catch (CloneNotSupportedException impossible) {
            throw new AssertionError(impossible);
        }
    }

    /// Sets the holder of the release that the member presents. Its value is accurate once bootstrap has finished.
    public NodeEnvironment withRelease(PresentedRelease presented) {
        return with(other -> other.release = presented);
    }

    /// Sets how the WAL is split into segments.
    public NodeEnvironment withWalOptions(WalOptions options) {
        return with(other -> other.walOptions = options);
    }

    /// Sets how much of the raft log stays in memory.
    public NodeEnvironment withLogLimits(LogLimits limits) {
        return with(other -> other.logLimits = limits);
    }

    /// Sets the limits on work in flight.
    public NodeEnvironment withSizes(NodeLimits some) {
        return with(other -> other.nodeLimits = some);
    }

    /// Sets the provider of client auth tokens.
    public NodeEnvironment withTokens(TokenProvider some) {
        return with(other -> other.tokenProvider = some);
    }

    /// Sets the password hasher.
    public NodeEnvironment withHashing(PasswordHasher way) {
        return with(other -> other.passwordHasher = way);
    }

    /// Sets the object in which the member records how far it has caught up, from before its files are opened.
    public NodeEnvironment withCatchUp(CatchUpProgress progress) {
        return with(other -> other.catchUp = progress);
    }

    /// Sets the function that replaces a URL's host name with its address. It returns the URL unchanged if the host
    /// is already an address or cannot be resolved. It may block, and only [dev.cetera.node.engine.Engine#open]
    /// calls it.
    public NodeEnvironment withResolve(UnaryOperator<String> way) {
        return with(other -> other.resolve = way);
    }

    /// Sets the executor that continues linearizable reads. It never gets more tasks than there are waiting
    /// readers.
    public NodeEnvironment withReading(Executor readers) {
        return with(other -> other.reading = readers);
    }

    /// Sets the number of threads that rebuild the key index. The default of 1 is deterministic.
    public NodeEnvironment withRebuildThreads(int threads) {
        return with(other -> other.rebuildThreads = threads);
    }

    /// Sets the executor that runs the next step of a compaction after a pause.
    public NodeEnvironment withContinueSoon(Executor asked) {
        return with(other -> other.continueSoon = asked);
    }

    /// Sets the callback that runs once, just before the publication is logged. Tools connect when they see that line.
    public NodeEnvironment withBeforePublished(Runnable callback) {
        return with(other -> other.beforePublished = callback);
    }

    /// Sets the callback that runs once, when this member's attributes are published and it may serve clients.
    public NodeEnvironment withPublished(Runnable told) {
        return with(other -> other.published = told);
    }

    /// Sets the callback that runs once if this member is permanently removed. The owner must then stop it
    /// gracefully.
    public NodeEnvironment withRemoved(Runnable told) {
        return with(other -> other.removed = told);
    }

    public PresentedRelease release() {
        return release;
    }

    public TimeSource time() {
        return time;
    }

    public RaftTransport link() {
        return transport;
    }

    public PeerClient peers() {
        return peerClient;
    }

    public long seed() {
        return seed;
    }

    public Consumer<Throwable> fatal() {
        return fatal;
    }

    public WalOptions walOptions() {
        return walOptions;
    }

    public LogLimits logLimits() {
        return logLimits;
    }

    public NodeLimits sizes() {
        return nodeLimits;
    }

    public TokenProvider tokens() {
        return tokenProvider;
    }

    public PasswordHasher hashing() {
        return passwordHasher;
    }

    public CatchUpProgress catchUp() {
        return catchUp;
    }

    public Metrics metrics() {
        return metrics;
    }

    public UnaryOperator<String> resolve() {
        return resolve;
    }

    public Executor reading() {
        return reading;
    }

    public int rebuildThreads() {
        return rebuildThreads;
    }

    public Executor continueSoon() {
        return continueSoon;
    }

    public Runnable beforePublished() {
        return beforePublished;
    }

    public Runnable published() {
        return published;
    }

    public Runnable removed() {
        return removed;
    }
}
