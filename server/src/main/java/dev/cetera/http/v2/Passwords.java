package dev.cetera.http.v2;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.golang.RawText;
import dev.cetera.node.Callback;
import dev.cetera.node.Node;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

/// Hashes and checks the passwords of v2 users.
///
/// A v2 client sends its password with every request, and bcrypt would occupy the threads that v3 logins need.
/// Successful checks are therefore cached, identical concurrent checks are coalesced, and v2 may use only part of the
/// queue. A cache key is a salted digest of the stored hash and the password, so a password change takes effect
/// immediately.
///
/// Thread-safe; no method blocks.
final class Passwords {
    private static final int MAX_CACHED = 1024;

    /// The limit on pending bcrypt operations: half the minimum queue size of the password thread pool.
    private static final int MAX_RUNNING = 32;

    private final Node node;
    private final Semaphore permits = new Semaphore(MAX_RUNNING);

    @GuardedBy("this")
    private final SequencedMap<ByteString, CompletableFuture<Boolean>> cache = new LinkedHashMap<>(16, 0.75f, true);

    /// Created on first use, because most members never check a v2 password.
    private static final class Salt {
        static final byte[] BYTES = new byte[16];

        static {
            new SecureRandom().nextBytes(BYTES);
        }

        private Salt() {}
    }

    Passwords(Node node) {
        this.node = node;
    }

    CompletableFuture<String> hash(String password) {
        return this.<ByteString>runWithPermit(callback -> node.v2().hashPassword(password, callback))
                .thenApply(ByteString::toStringUtf8);
    }

    synchronized CompletableFuture<Boolean> matches(String hash, ByteString password) {
        var storedHash = ByteString.copyFromUtf8(hash);
        var key = digest(storedHash, password);
        var cached = cache.get(key);
        if (cached != null) {
            return cached;
        }
        var check = this.<Boolean>runWithPermit(
                callback -> node.v2().checkPassword(storedHash, RawText.of(password), callback));
        cache.put(key, check);
        if (cache.size() > MAX_CACHED) {
            var _ = cache.pollFirstEntry();
        }
        var _ = check.whenComplete((matched, _) -> {
            if (!Boolean.TRUE.equals(matched)) {
                evict(key);
            }
        });
        return check;
    }

    private synchronized void evict(ByteString key) {
        cache.remove(key);
    }

    private <T> CompletableFuture<T> runWithPermit(Consumer<Callback<T>> operation) {
        if (!permits.tryAcquire()) {
            return CompletableFuture.failedFuture(new RefusedException(Refusal.TOO_MANY_REQUESTS));
        }
        return RefusedException.future(operation).whenComplete((_, _) -> permits.release());
    }

    private static ByteString digest(ByteString hash, ByteString password) {
        try {
            var digest = MessageDigest.getInstance("SHA-256");
            digest.update(Salt.BYTES);
            digest.update(hash.toByteArray());
            digest.update((byte) 0);
            return ByteString.copyFrom(digest.digest(password.toByteArray()));
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    }
}
