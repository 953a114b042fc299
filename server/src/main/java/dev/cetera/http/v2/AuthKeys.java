package dev.cetera.http.v2;

import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.golang.RawText;
import dev.cetera.node.Node;
import dev.cetera.v2.V2Error;
import dev.cetera.v2.V2Listing;
import dev.cetera.v2.V2Node;
import dev.cetera.v2.V2Outcome;
import dev.cetera.v2.V2Store;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Reads and writes the keys in which etcd stores v2 auth: `/2/enabled`, `/2/users/NAME` and `/2/roles/NAME`. Reads are
/// local. Thread-safe; no method blocks.
final class AuthKeys {
    static final String ENABLED = V2Store.AUTH_PREFIX + "/enabled";
    static final String USERS = V2Store.AUTH_PREFIX + "/users/";
    static final String ROLES = V2Store.AUTH_PREFIX + "/roles/";

    /// The maximum number of attempts for an update that conflicts with concurrent ones.
    private static final int MAX_ATTEMPTS = 16;

    private final Node node;
    private volatile boolean initialized;

    AuthKeys(Node node) {
        this.node = node;
    }

    boolean isEnabled() {
        var enabled = readFile(ENABLED);
        return enabled != null && "true".equals(enabled.value());
    }

    @Nullable
    User user(String name) {
        var file = isValidName(name) ? readFile(USERS + name) : null;
        return file == null ? null : User.of(fields(file)).withImpliedRole();
    }

    @Nullable
    Role role(String name) {
        if (name.equals(Role.ROOT.name())) {
            return Role.ROOT;
        }
        var file = isValidName(name) ? readFile(ROLES + name) : null;
        return file == null ? null : Role.of(fields(file));
    }

    /// Returns whether a name has no slash. Names also come from headers, certificates and JSON, and must not
    /// address any other key.
    private static boolean isValidName(String name) {
        return name.indexOf('/') < 0;
    }

    /// Returns the sorted names in [#USERS] or [#ROLES].
    List<String> names(String directory) {
        var names = new ArrayList<String>();
        var listing = read(directory);
        if (listing != null) {
            listing.children()
                    .forEachRemaining(child -> names.add(child.node().key().substring(directory.length())));
        }
        return names;
    }

    private @Nullable V2Listing read(String path) {
        return node.v2().store().read(path, V2Store.Depth.CHILDREN, 0) instanceof V2Outcome.Listed listed
                ? listed.listing()
                : null;
    }

    private @Nullable V2Node readFile(String path) {
        var listing = read(path);
        return listing == null || listing.node().dir() ? null : listing.node();
    }

    private static JsonFields fields(V2Node file) {
        return JsonFields.parse(RawText.bytes(Objects.requireNonNull(file.value())), "struct");
    }

    /// Completes when local reads reflect every acknowledged write.
    CompletableFuture<Long> linearize() {
        return RefusedException.future(node::linearize);
    }

    /// Creates a key.
    ///
    /// @param existsError the error if the key exists
    CompletableFuture<Void> create(String path, String json, V2Exception existsError) {
        return write(put(path, json).setPrevExist(false)).thenAccept(outcome -> requireSuccess(outcome, existsError));
    }

    /// Deletes a key.
    ///
    /// @param missingError the error if the key does not exist
    CompletableFuture<Void> delete(String path, V2Exception missingError) {
        return write(request("DELETE", path).setPrevExist(true))
                .thenAccept(outcome -> requireSuccess(outcome, missingError));
    }

    CompletableFuture<Void> setEnabled(boolean enabled) {
        return write(put(ENABLED, Boolean.toString(enabled)).setPrevExist(true))
                .thenAccept(outcome -> requireSuccess(outcome, new V2Exception(500, V2Api.INTERNAL_ERROR)));
    }

    /// The stored encoding of a user or role.
    record Codec<T>(Function<JsonFields, T> decode, Function<T, String> encode) {}

    /// Changes a user or role by compare-and-swap, so that concurrent grants and revocations all take effect.
    ///
    /// @param change may run more than once
    /// @param missingError the error if the key does not exist
    <T> CompletableFuture<T> update(String path, Codec<T> codec, UnaryOperator<T> change, V2Exception missingError) {
        return update(path, codec, change, missingError, MAX_ATTEMPTS);
    }

    private <T> CompletableFuture<T> update(
            String path, Codec<T> codec, UnaryOperator<T> change, V2Exception missingError, int remainingAttempts) {
        return linearize().thenCompose(_ -> {
            var file = readFile(path);
            if (file == null) {
                throw missingError;
            }
            var updated = change.apply(codec.decode.apply(fields(file)));
            return write(put(path, codec.encode.apply(updated)).setPrevIndex(file.modifiedIndex()))
                    .thenCompose(outcome -> {
                        if (!(outcome instanceof V2Outcome.Refused(var error))) {
                            return CompletableFuture.completedFuture(updated);
                        }
                        if (error.code() == V2Error.Code.COMPARE_FAILED && remainingAttempts == 1) {
                            throw new V2Exception(409, "auth: Too many concurrent changes.");
                        }
                        return update(path, codec, change, missingError, Math.max(1, remainingAttempts - 1));
                    });
        });
    }

    private static void requireSuccess(V2Outcome outcome, V2Exception error) {
        if (outcome instanceof V2Outcome.Refused) {
            throw error;
        }
    }

    /// Proposes a write. As in etcd, the first write of a process tries to create the directories and the `enabled`
    /// key, which may already exist.
    private CompletableFuture<V2Outcome> write(Request.Builder request) {
        if (initialized) {
            return propose(request);
        }
        return createDirectory(V2Store.AUTH_PREFIX)
                .thenCompose(_ -> createDirectory(USERS))
                .thenCompose(_ -> createDirectory(ROLES))
                .thenCompose(_ -> propose(put(ENABLED, "false").setPrevExist(false)))
                .thenCompose(_ -> {
                    initialized = true;
                    return propose(request);
                });
    }

    private CompletableFuture<V2Outcome> createDirectory(String path) {
        return propose(request("PUT", path).setDir(true).setPrevExist(false));
    }

    /// Proposes a request. The future completes off the apply thread, because the next step may parse a large role.
    private CompletableFuture<V2Outcome> propose(Request.Builder request) {
        return RefusedException.<V2Outcome>future(callback -> node.v2().propose(request.build(), callback))
                .thenApplyAsync(outcome -> outcome, Thread::startVirtualThread);
    }

    private static Request.Builder put(String path, String json) {
        return request("PUT", path).setVal(json);
    }

    private static Request.Builder request(String method, String path) {
        return V2Store.request(0, method).setPathBytes(RawText.bytes(path));
    }
}
