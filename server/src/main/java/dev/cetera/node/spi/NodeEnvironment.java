package dev.cetera.node.spi;

import dev.cetera.auth.Bcrypt;
import dev.cetera.auth.PasswordHasher;
import dev.cetera.loop.TimeSource;
import dev.cetera.token.TokenProvider;
import dev.cetera.wal.WalOptions;
import java.security.SecureRandom;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/// What the owner of an [dev.cetera.node.engine.Engine] brings: everything that is not deterministic, and whom to tell.
/// Immutable: each change makes another one.
public final class NodeEnvironment {
    private final TimeSource time;
    private final RaftTransport transport;
    private final PeerClient peerClient;
    private final long seed;
    private final Consumer<Throwable> fatal;

    private WalOptions walOptions = WalOptions.DEFAULTS;
    private LogLimits logLimits = LogLimits.DEFAULTS;
    private NodeLimits nodeLimits = NodeLimits.DEFAULTS;
    private TokenProvider tokenProvider = TokenProvider.none();
    private PasswordHasher passwordHasher = new Bcrypt(Bcrypt.COST, new SecureRandom());
    private NodeMetrics nodeMetrics = NodeMetrics.NONE;
    private UnaryOperator<String> resolve = url -> url;
    private Executor reading = Runnable::run;
    private Runnable continueSoon = () -> {};
    private Runnable published = () -> {};
    private Runnable removed = () -> {};

    private NodeEnvironment(
            TimeSource time, RaftTransport transport, PeerClient peerClient, long seed, Consumer<Throwable> fatal) {
        this.time = time;
        this.transport = transport;
        this.peerClient = peerClient;
        this.seed = seed;
        this.fatal = fatal;
    }

    /// Of a member that tells nobody anything but its failure; what follows a read is run by whoever frees it.
    ///
    /// @param transport  to the other members
    /// @param peerClient to ask them
    /// @param seed  of the election timeouts
    /// @param fatal told once, when the member can't go on; it must stop at once
    public static NodeEnvironment of(
            TimeSource time, RaftTransport transport, PeerClient peerClient, long seed, Consumer<Throwable> fatal) {
        return new NodeEnvironment(time, transport, peerClient, seed, fatal);
    }

    private NodeEnvironment with(Consumer<NodeEnvironment> change) {
        var other = new NodeEnvironment(time, transport, peerClient, seed, fatal);
        other.walOptions = walOptions;
        other.logLimits = logLimits;
        other.nodeLimits = nodeLimits;
        other.tokenProvider = tokenProvider;
        other.passwordHasher = passwordHasher;
        other.nodeMetrics = nodeMetrics;
        other.resolve = resolve;
        other.reading = reading;
        other.continueSoon = continueSoon;
        other.published = published;
        other.removed = removed;
        change.accept(other);
        return other;
    }

    /// How the log is cut.
    public NodeEnvironment withWalOptions(WalOptions options) {
        return with(other -> other.walOptions = options);
    }

    /// How much of the log stays in memory.
    public NodeEnvironment withLogLimits(LogLimits limits) {
        return with(other -> other.logLimits = limits);
    }

    /// Of what is worked on at a time.
    public NodeEnvironment withSizes(NodeLimits some) {
        return with(other -> other.nodeLimits = some);
    }

    /// Those that clients hold.
    public NodeEnvironment withTokens(TokenProvider some) {
        return with(other -> other.tokenProvider = some);
    }

    /// Of passwords.
    public NodeEnvironment withHashing(PasswordHasher way) {
        return with(other -> other.passwordHasher = way);
    }

    /// Told what happens.
    public NodeEnvironment withMeters(NodeMetrics some) {
        return with(other -> other.nodeMetrics = some);
    }

    /// Gives a URL with its host's name resolved to an address; the same URL where the host is one, or can't be
    /// resolved. May block; only called by [dev.cetera.node.engine.Engine#open].
    public NodeEnvironment withResolve(UnaryOperator<String> way) {
        return with(other -> other.resolve = way);
    }

    /// Runs what follows a linearizable read: never called with more tasks than readers wait.
    public NodeEnvironment withReading(Executor readers) {
        return with(other -> other.reading = readers);
    }

    /// Brings the next [dev.cetera.node.engine.Engine#compactMore] after a pause.
    public NodeEnvironment withContinueSoon(Runnable asked) {
        return with(other -> other.continueSoon = asked);
    }

    /// Told once, when this member's attributes are known to the cluster and it may serve.
    public NodeEnvironment withPublished(Runnable told) {
        return with(other -> other.published = told);
    }

    /// Told once, when this member was removed from the cluster for good: it must stop, in good order.
    public NodeEnvironment withRemoved(Runnable told) {
        return with(other -> other.removed = told);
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

    public NodeMetrics meters() {
        return nodeMetrics;
    }

    public UnaryOperator<String> resolve() {
        return resolve;
    }

    public Executor reading() {
        return reading;
    }

    public Runnable continueSoon() {
        return continueSoon;
    }

    public Runnable published() {
        return published;
    }

    public Runnable removed() {
        return removed;
    }
}
