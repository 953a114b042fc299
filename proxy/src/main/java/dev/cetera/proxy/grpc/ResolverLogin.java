package dev.cetera.proxy.grpc;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.client.call.CallSettings;
import dev.cetera.proxy.grpc.call.Upstream;
import dev.cetera.rpc.MetadataKeys;
import dev.cetera.text.TextFiles;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/// Makes the calls of the [Registration] as `--resolver-user`. It logs in when a member asks for a new token, so
/// authentication may be turned on and off at any time. No client's call gets this token. Thread-safe.
final class ResolverLogin {
    private static final CallSettings LOGIN_SETTINGS = CallSettings.DEFAULTS.withTimeout(Duration.ofSeconds(5));
    private static final Set<String> LOGIN_REQUIRED_ERRORS = Set.of(
            Refusal.USER_EMPTY.text(),
            Refusal.INVALID_TOKEN.text(),
            Refusal.RAW_INVALID_TOKEN.text(),
            Refusal.OLD_AUTH_REVISION.text(),
            Refusal.AUTH_STORE_REVISION_OLD.text());

    private final Upstream upstream;
    private final String user;
    private final String passwordFile;

    /// Empty for none.
    private volatile String token = "";

    /// Checks that the password can be read.
    ///
    /// @param user empty to make all calls without a token
    ResolverLogin(Upstream upstream, String user, String passwordFile) throws IOException {
        this.upstream = upstream;
        this.user = user;
        this.passwordFile = passwordFile;
        if (!user.isEmpty()) {
            var _ = readCredentials();
        }
    }

    /// Reads the file anew, so that the password can be changed. A line break at its end is dropped.
    private AuthenticateRequest readCredentials() throws IOException {
        try {
            var password = TextFiles.read(Path.of(passwordFile)).replaceFirst("\\r?\\n\\z", "");
            return AuthenticateRequest.newBuilder()
                    .setName(user)
                    .setPassword(password)
                    .build();
        } catch (IOException e) {
            throw new IOException("--resolver-password-file " + passwordFile + ": cannot read it (" + e + ")", e);
        }
    }

    /// Returns what to add to the log line of a failure.
    String loginHint(Throwable failure) {
        return user.isEmpty() && needsLogin(failure)
                ? "; authentication is on, so set --resolver-user and --resolver-password-file"
                : "";
    }

    <Q, A> CompletableFuture<A> call(MethodDescriptor<Q, A> method, Q request, CallSettings settings) {
        return send(method, request, settings)
                .exceptionallyComposeAsync(
                        failure -> user.isEmpty() || !needsLogin(failure)
                                ? CompletableFuture.failedFuture(failure)
                                : logIn().thenCompose(_ -> send(method, request, settings)),
                        Thread::startVirtualThread);
    }

    private <Q, A> CompletableFuture<A> send(MethodDescriptor<Q, A> method, Q request, CallSettings settings) {
        var currentToken = token;
        return upstream.call(
                method,
                request,
                currentToken.isEmpty() ? settings : settings.withMetadata(MetadataKeys.TOKEN.name(), currentToken));
    }

    /// Drops the old token first, so that the next call has none if authentication is now off.
    private CompletableFuture<Void> logIn() {
        token = "";
        try {
            return upstream.call(AuthGrpc.getAuthenticateMethod(), readCredentials(), LOGIN_SETTINGS)
                    .thenAccept(response -> token = response.getToken());
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private static boolean needsLogin(Throwable failure) {
        return LOGIN_REQUIRED_ERRORS.contains(
                String.valueOf(Status.fromThrowable(failure).getDescription()));
    }
}
