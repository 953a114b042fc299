package dev.cetera.embed;

import com.google.protobuf.ByteString;
import dev.cetera.api.ceterapb.JoinRequest;
import dev.cetera.cluster.MemberId;
import dev.cetera.config.Config;
import dev.cetera.config.TlsSide;
import dev.cetera.tls.ServerTls;
import dev.cetera.tls.SignedData;
import dev.cetera.tls.TlsException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// Signs a join request with the member's client certificate, and verifies that as the client port would. Joining then
/// needs the certificate that `member add` needs, also if the peer port verifies none. Stateless.
final class JoinSignatures {
    private JoinSignatures() {}

    /// Returns the request unchanged if the member has no certificate that a CA may have issued.
    static JoinRequest sign(Config config, JoinRequest request) throws IOException {
        var tls = TlsSettings.outgoingTls(
                config, TlsSide.CLIENT, config.security().clients());
        boolean hasClusterCa = TlsSettings.hasClusterCa(config);
        if (tls.isEmpty() && !hasClusterCa) {
            return request;
        }
        var signed = hasClusterCa
                ? ClusterCaSettings.open(config).sign(signedBytes(request))
                : SignedData.sign(tls, signedBytes(request));
        return request.toBuilder()
                .addAllCertificates(
                        signed.chain().stream().map(ByteString::copyFrom).toList())
                .setSignature(ByteString.copyFrom(signed.signature()))
                .build();
    }

    /// Returns why the client port would reject the sender, or an empty string.
    ///
    /// @param clientTls null if remote clients need no TLS
    static String rejectionReason(@Nullable ServerTls clientTls, JoinRequest request) {
        try {
            if (clientTls != null) {
                var chain = request.getCertificatesList().stream()
                        .map(ByteString::toByteArray)
                        .toList();
                clientTls.admit(new SignedData(chain, request.getSignature().toByteArray()), signedBytes(request));
            }
            return "";
        } catch (TlsException e) {
            return String.valueOf(e.getMessage());
        }
    }

    /// A replayed signature admits only the same ID at the same URLs to the same cluster.
    private static byte[] signedBytes(JoinRequest request) {
        return String.join(
                        "\n",
                        "cetera join request",
                        MemberId.text(request.getClusterID()),
                        MemberId.text(request.getID()),
                        String.join(",", request.getPeerURLsList()),
                        request.getName())
                .getBytes(StandardCharsets.UTF_8);
    }
}
