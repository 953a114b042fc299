package dev.cetera.node.spi;

import dev.cetera.auth.Bcrypt;
import dev.cetera.auth.Hashing;
import dev.cetera.loop.Time;
import dev.cetera.token.Tokens;
import dev.cetera.wal.WalOptions;
import java.security.SecureRandom;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/// What the owner of an [dev.cetera.node.engine.Engine] brings: everything that is not deterministic, and whom to tell.
/// Immutable: each change makes another one.
public final class Surroundings {
    private final Time time;
    private final Link link;
    private final Peers peers;
    private final long seed;
    private final Consumer<Throwable> fatal;

    private WalOptions walOptions = WalOptions.DEFAULTS;
    private LogLimits logLimits = LogLimits.DEFAULTS;
    private Sizes sizes = Sizes.DEFAULTS;
    private Tokens tokens = Tokens.none();
    private Hashing hashing = new Bcrypt(Bcrypt.COST, new SecureRandom());
    private Meters meters = Meters.NONE;
    private UnaryOperator<String> resolve = url -> url;
    private Executor reading = Runnable::run;
    private Runnable continueSoon = () -> {};
    private Runnable published = () -> {};
    private Runnable removed = () -> {};

    private Surroundings(Time time, Link link, Peers peers, long seed, Consumer<Throwable> fatal) {
        this.time = time;
        this.link = link;
        this.peers = peers;
        this.seed = seed;
        this.fatal = fatal;
    }

    /// Of a member that tells nobody anything but its failure; what follows a read is run by whoever frees it.
    ///
    /// @param link  to the other members
    /// @param peers to ask them
    /// @param seed  of the election timeouts
    /// @param fatal told once, when the member can't go on; it must stop at once
    public static Surroundings of(Time time, Link link, Peers peers, long seed, Consumer<Throwable> fatal) {
        return new Surroundings(time, link, peers, seed, fatal);
    }

    private Surroundings with(Consumer<Surroundings> change) {
        var other = new Surroundings(time, link, peers, seed, fatal);
        other.walOptions = walOptions;
        other.logLimits = logLimits;
        other.sizes = sizes;
        other.tokens = tokens;
        other.hashing = hashing;
        other.meters = meters;
        other.resolve = resolve;
        other.reading = reading;
        other.continueSoon = continueSoon;
        other.published = published;
        other.removed = removed;
        change.accept(other);
        return other;
    }

    /// How the log is cut.
    public Surroundings withWalOptions(WalOptions options) {
        return with(other -> other.walOptions = options);
    }

    /// How much of the log stays in memory.
    public Surroundings withLogLimits(LogLimits limits) {
        return with(other -> other.logLimits = limits);
    }

    /// Of what is worked on at a time.
    public Surroundings withSizes(Sizes some) {
        return with(other -> other.sizes = some);
    }

    /// Those that clients hold.
    public Surroundings withTokens(Tokens some) {
        return with(other -> other.tokens = some);
    }

    /// Of passwords.
    public Surroundings withHashing(Hashing way) {
        return with(other -> other.hashing = way);
    }

    /// Told what happens.
    public Surroundings withMeters(Meters some) {
        return with(other -> other.meters = some);
    }

    /// Gives a URL with its host's name resolved to an address; the same URL where the host is one, or can't be
    /// resolved. May block; only called by [dev.cetera.node.engine.Engine#open].
    public Surroundings withResolve(UnaryOperator<String> way) {
        return with(other -> other.resolve = way);
    }

    /// Runs what follows a linearizable read: never called with more tasks than readers wait.
    public Surroundings withReading(Executor readers) {
        return with(other -> other.reading = readers);
    }

    /// Brings the next [dev.cetera.node.engine.Engine#compactMore] after a pause.
    public Surroundings withContinueSoon(Runnable asked) {
        return with(other -> other.continueSoon = asked);
    }

    /// Told once, when this member's attributes are known to the cluster and it may serve.
    public Surroundings withPublished(Runnable told) {
        return with(other -> other.published = told);
    }

    /// Told once, when this member was removed from the cluster for good: it must stop, in good order.
    public Surroundings withRemoved(Runnable told) {
        return with(other -> other.removed = told);
    }

    public Time time() {
        return time;
    }

    public Link link() {
        return link;
    }

    public Peers peers() {
        return peers;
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

    public Sizes sizes() {
        return sizes;
    }

    public Tokens tokens() {
        return tokens;
    }

    public Hashing hashing() {
        return hashing;
    }

    public Meters meters() {
        return meters;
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
