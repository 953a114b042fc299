package dev.cetera.token;

import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Issues tokens that consist of sixteen random letters, a dot, and the index of the raft entry that registered them.
/// Each use resets a token's TTL. Tokens take a bounded share of the heap: beyond it the least recently used ones
/// expire early, and their clients authenticate again.
///
/// The index lets a member that lags wait for that entry. etcd 3.5.3 and later use the index before it instead. Cetera
/// accepts both forms, and issues the second if the cluster has such a member.
///
/// Thread-safe through a concurrent map. Only the applier and [#sweep] add or remove tokens.
public final class SimpleTokenProvider implements TokenProvider {
    private static final String LETTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    private static final int LENGTH = 16;

    /// Estimated size of a map entry, a session and the headers of its two strings.
    private static final long SESSION_BYTES = 160;

    /// A token's user, and its expiry time by this member's clock.
    private static final class Session {
        final String user;
        volatile long deadlineNanos;

        Session(String user, long deadlineNanos) {
            this.user = user;
            this.deadlineNanos = deadlineNanos;
        }
    }

    private final long ttlNanos;
    private final LongSupplier nanoClock;
    private final RandomGenerator random;
    private final ConcurrentHashMap<String, Session> sessions = new ConcurrentHashMap<>();
    private final long limitBytes;
    private volatile boolean enabled;

    /// An upper bound on the size of all sessions, which only [#evict] lowers. Confined to the applier.
    private long usedBytes;

    /// Creates a provider with no tokens.
    ///
    /// @param ttlNanos how long an unused token stays valid
    /// @param nanoClock the clock
    /// @param random the source of tokens, which must be unpredictable
    public SimpleTokenProvider(long ttlNanos, LongSupplier nanoClock, RandomGenerator random) {
        this(ttlNanos, nanoClock, random, HeapPlan.CURRENT.bytes(Budget.SIMPLE_TOKENS));
    }

    SimpleTokenProvider(long ttlNanos, LongSupplier nanoClock, RandomGenerator random, long limitBytes) {
        this.limitBytes = limitBytes;
        this.ttlNanos = ttlNanos;
        this.nanoClock = nanoClock;
        this.random = random;
    }

    @Override
    public long requiredIndex(String token) {
        int dot = token.indexOf('.');
        if (dot < 0 || dot != token.lastIndexOf('.')) {
            return -1;
        }
        try {
            return Long.parseLong(token, dot + 1, token.length(), 10);
        } catch (NumberFormatException _) {
            return -1;
        }
    }

    @Override
    public boolean mayNeedNextEntry(String token) {
        return session(token) == null;
    }

    /// Looks up a token's session. Also accepts a token that ends with the index before its entry.
    private @Nullable Session session(String token) {
        var session = sessions.get(token);
        return session != null || requiredIndex(token) < 0 ? session : sessions.get(withIndexOffset(token, 1));
    }

    /// Adds an offset to the index at the end of a well-formed token.
    public static String withIndexOffset(String token, int offset) {
        int start = token.indexOf('.') + 1;
        return token.substring(0, start) + (Long.parseLong(token, start, token.length(), 10) + offset);
    }

    @Override
    public @Nullable Claim verify(String token) {
        var session = session(token);
        if (session == null) {
            return null;
        }
        session.deadlineNanos = nanoClock.getAsLong() + ttlNanos;
        return new Claim(session.user, ANY_REVISION);
    }

    @Override
    public NewToken issue(String user, long revision) {
        var letters = new StringBuilder(LENGTH);
        for (int i = 0; i < LENGTH; i++) {
            letters.append(LETTERS.charAt(random.nextInt(LETTERS.length())));
        }
        return new NewToken(letters.toString(), "");
    }

    @Override
    public void sweep() {
        long now = nanoClock.getAsLong();
        sessions.values().removeIf(session -> now - session.deadlineNanos > 0);
    }

    // Methods for the applier

    @Override
    public void onAuthEnabled() {
        enabled = true;
    }

    @Override
    public void onAuthDisabled() {
        enabled = false;
        sessions.clear();
    }

    @Override
    public void onTokenIssued(String token, String user) {
        if (enabled) {
            if (usedBytes > limitBytes) {
                evict();
            }
            sessions.put(token, new Session(user, nanoClock.getAsLong() + ttlNanos));
            usedBytes += size(token, user);
        }
    }

    private static long size(String token, String user) {
        return SESSION_BYTES + token.length() + user.length();
    }

    /// Keeps the most recently used tokens that fit three quarters of the limit, so that the sort is amortized.
    private void evict() {
        record Candidate(String token, String user, long remainingNanos) {}
        long now = nanoClock.getAsLong();
        var candidates = new ArrayList<Candidate>();
        sessions.forEach(
                (token, session) -> candidates.add(new Candidate(token, session.user, session.deadlineNanos - now)));
        candidates.sort(Comparator.comparingLong(Candidate::remainingNanos).reversed());
        usedBytes = 0;
        for (var candidate : candidates) {
            long size = size(candidate.token(), candidate.user());
            if (usedBytes + size <= limitBytes / 4 * 3) {
                usedBytes += size;
            } else {
                sessions.remove(candidate.token());
            }
        }
    }

    @Override
    public void invalidateUser(String user) {
        sessions.values().removeIf(session -> session.user.equals(user));
    }

    /// Invalidates all tokens, because users may have been deleted or their passwords changed.
    @Override
    public void reset(boolean nowEnabled) {
        enabled = nowEnabled;
        sessions.clear();
    }
}
