package dev.cetera.tls;

import dev.cetera.ca.Subjects;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Revokes the certificates of dropped cluster CAs. A CA that is only absent from the file revokes nothing, because
/// that may be the wrong file. Immutable.
///
/// @param activeId the CA that issues this member's certificates
/// @param droppedIds the IDs of the dropped CAs
/// @param knownCas every CA that this process has loaded
record DroppedCas(String activeId, Set<String> droppedIds, Set<X509Certificate> knownCas) implements Revocations {
    /// A chain of the new CA names the old one too, in its cross-certificate. The leaf's issuer does not tell them
    /// apart, because the holder of the old key can certify any name. Only the signature does.
    @Override
    public @Nullable Revocation find(RemoteChain chain) {
        return chain.sent().stream()
                .map(Subjects::issuerId)
                .filter(droppedIds::contains)
                .findFirst()
                .filter(_ -> knownCas.stream()
                        .noneMatch(ca -> vouchesFor(ca, chain.sent().getFirst())))
                .map(id -> new Revocation("cluster CA " + id + " was dropped", true))
                .orElse(null);
    }

    private boolean vouchesFor(X509Certificate ca, X509Certificate leaf) {
        if (droppedIds.contains(Subjects.issuerId(ca))
                || !ca.getSubjectX500Principal().equals(leaf.getIssuerX500Principal())) {
            return false;
        }
        try {
            leaf.verify(ca.getPublicKey());
            return true;
        } catch (GeneralSecurityException _) {
            return false;
        }
    }

    @Override
    public boolean isSuperseded(X509Certificate own) {
        return !Subjects.issuerId(own).equals(activeId);
    }
}
