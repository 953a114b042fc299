package dev.cetera.ctl.rpc;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthUserGetRequest;
import dev.cetera.client.call.RetryPolicy;
import dev.cetera.endpoint.TlsContexts;
import dev.cetera.golang.GoStrconv;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.List;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import org.jspecify.annotations.Nullable;

/// The user that a client certificate stands for. Stateless.
public final class CertificateUser {
    private CertificateUser() {}

    /// Returns the certificate's common name, or null if it is unknown or other credentials take precedence.
    public static @Nullable String of(Target target) {
        if (target.login() != null || !target.token().isEmpty()) {
            return null;
        }
        if (target.encryption().clusterCa() != null) {
            return "root";
        }
        var file = target.encryption().certificate();
        if (file == null) {
            return null;
        }
        try {
            var certificate = TlsContexts.readCertificates(file).getFirst();
            return new LdapName(certificate.getSubjectX500Principal().getName())
                    .getRdns().stream()
                            .filter(rdn -> rdn.getType().equals("CN"))
                            .map(rdn -> rdn.getValue().toString())
                            .reduce((_, last) -> last)
                            .orElse(null);
        } catch (IOException | CertificateException | InvalidNameException _) {
            return null;
        }
    }

    /// Explains a denied request if that user does not exist, and otherwise returns nothing.
    public static List<String> diagnose(Target target, Duration timeout) {
        var name = of(target);
        if (name == null) {
            return List.of();
        }
        try (var rpc = Rpc.connect(target)) {
            // Every user may read itself.
            var _ = rpc.call(
                    AuthGrpc.getUserGetMethod(),
                    AuthUserGetRequest.newBuilder().setName(name).build(),
                    RetryPolicy.ALWAYS,
                    timeout);
            return List.of();
        } catch (RpcException e) {
            return Refusal.USER_NOT_FOUND.text().equals(e.getMessage())
                    ? List.of("the certificate's name " + GoStrconv.quote(name)
                            + " is no user; add that user, or log in with --user")
                    : List.of();
        }
    }
}
