package dev.cetera.rpc.interceptor;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests how a token or a client certificate identifies the caller.
class CallCredentialTest {
    private static final class Call extends ServerCall<String, String> {
        private final Attributes attributes;

        Call(@Nullable Certificate certificate) {
            attributes = Attributes.newBuilder()
                    .set(Grpc.TRANSPORT_ATTR_SSL_SESSION, session(certificate))
                    .build();
        }

        private static SSLSession session(@Nullable Certificate certificate) {
            return (SSLSession) Proxy.newProxyInstance(
                    CallCredentialTest.class.getClassLoader(), new Class<?>[] {SSLSession.class}, (_, method, _) -> {
                        if (!method.getName().equals("getPeerCertificates")) {
                            throw new AssertionError(method);
                        }
                        if (certificate == null) {
                            throw new SSLPeerUnverifiedException("none");
                        }
                        return new Certificate[] {certificate};
                    });
        }

        @Override
        public Attributes getAttributes() {
            return attributes;
        }

        @Override
        public void request(int count) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(String message) {}

        @Override
        public void close(Status status, Metadata trailers) {}

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public MethodDescriptor<String, String> getMethodDescriptor() {
            throw new AssertionError("not asked for");
        }
    }

    /// Its subject is `CN=root`.
    private static Certificate rootCertificate() throws IOException, CertificateException {
        try (var pem = requireNonNull(CallCredentialTest.class.getResourceAsStream("/token/root-certificate.pem"))) {
            return CertificateFactory.getInstance("X.509").generateCertificate(pem);
        }
    }

    private static Metadata metadata(String... pairs) {
        var headers = new Metadata();
        for (int i = 0; i < pairs.length; i += 2) {
            headers.put(Metadata.Key.of(pairs[i], Metadata.ASCII_STRING_MARSHALLER), pairs[i + 1]);
        }
        return headers;
    }

    @Test
    void tokenIsReadFromTokenOrAuthorizationMetadata() throws Exception {
        var call = new Call(rootCertificate());
        assertThat(CallCredential.of(
                                call, metadata("token", "a.1", "authorization", "b.2"), CertificateAuth.COMMON_NAME)
                        .token())
                .isEqualTo("a.1");
        assertThat(CallCredential.of(call, metadata("authorization", "Bearer b.2"), CertificateAuth.COMMON_NAME))
                .isEqualTo(new CallCredential("b.2", null));
        assertThat(CallCredential.of(call, metadata("token", "first", "token", "second"), CertificateAuth.COMMON_NAME)
                        .token())
                .isEqualTo("first");
    }

    @Test
    void withoutATokenTheCommonNameIdentifiesTheUser() throws Exception {
        var call = new Call(rootCertificate());
        assertThat(CallCredential.of(call, metadata(), CertificateAuth.COMMON_NAME))
                .isEqualTo(new CallCredential(null, "root"));
        assertThat(CallCredential.of(call, metadata(), CertificateAuth.IGNORE)).isEqualTo(CallCredential.NONE);
        assertThat(CallCredential.of(new Call(null), metadata(), CertificateAuth.COMMON_NAME))
                .isEqualTo(CallCredential.NONE);
    }

    /// As in Go, the last one in certificate order wins.
    @Test
    void lastOfSeveralCommonNamesIdentifiesTheUser(@TempDir Path directory) {
        var signed = new TestCa(directory, "ca").sign("several", CertificateSpec.of("first,CN=second"));
        assertThat(CallCredential.of(new Call(signed.x509()), metadata(), CertificateAuth.COMMON_NAME))
                .isEqualTo(new CallCredential(null, "second"));
    }

    /// CVE-2018-16886: a gateway client was authenticated as the user in the gateway's certificate.
    @Test
    void cve2018_16886GatewayCertificateIdentifiesNoUser() throws Exception {
        var call = new Call(rootCertificate());
        assertThat(CallCredential.of(call, metadata("grpcgateway-accept", "*/*"), CertificateAuth.COMMON_NAME))
                .isEqualTo(CallCredential.NONE);
        assertThat(CallCredential.of(
                        call,
                        metadata("grpcgateway-accept", "*/*", "authorization", "a.1"),
                        CertificateAuth.COMMON_NAME))
                .isEqualTo(new CallCredential("a.1", null));
    }
}
