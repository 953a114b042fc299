package dev.cetera.node.certificate;

import com.google.common.base.Ascii;
import dev.cetera.api.ceterapb.ClientCertificate;
import dev.cetera.api.ceterapb.ClientCertificates;
import dev.cetera.ca.Subjects;
import dev.cetera.metrics.FileMetrics;
import dev.cetera.tls.CommonName;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// A member's bounded record of the certificates that it has admitted on its client ports. Thread-safe.
public final class SeenCertificates {
    static final int MAX_CERTIFICATES = 512;
    static final Duration RETENTION = Duration.ofDays(7);

    /// Shorter, because an alert should end soon after a client has moved to another member with a new certificate.
    private static final Duration METRIC_RETENTION = Duration.ofDays(1);

    private static final int MAX_NAME_CHARS = 200;

    private final InstantSource clock;
    private final Map<ClientCertificate, ClientCertificate> entries = new HashMap<>();

    /// The open connections whose certificates did not fit.
    private int omittedConnections;

    /// Until when an omitted certificate would have been retained.
    private long incompleteUntil;

    public SeenCertificates(InstantSource clock) {
        this.clock = clock;
    }

    /// Records a new connection, and returns the action that records its end.
    public Runnable onConnect(X509Certificate certificate) {
        if (Subjects.isSelfRenewing(certificate)) {
            return () -> {};
        }
        var commonName = CommonName.of(certificate);
        var caId = Subjects.issuerId(certificate);
        return onConnect(ClientCertificate.newBuilder()
                .setName(truncate(
                        commonName.isEmpty()
                                ? certificate.getSubjectX500Principal().getName()
                                : commonName))
                .setCa(
                        caId.isEmpty()
                                ? truncate(certificate.getIssuerX500Principal().getName())
                                : caId)
                .setNotBefore(certificate.getNotBefore().toInstant().toEpochMilli())
                .setNotAfter(certificate.getNotAfter().toInstant().toEpochMilli())
                .build());
    }

    synchronized Runnable onConnect(ClientCertificate key) {
        if (!entries.containsKey(key) && entries.size() >= MAX_CERTIFICATES && !evict()) {
            omittedConnections++;
            return this::onOmittedClose;
        }
        long now = clock.millis();
        entries.merge(
                key,
                key.toBuilder()
                        .setFirstConnect(now)
                        .setLastConnect(now)
                        .setOpenConnections(1)
                        .build(),
                CertificateRecords::sum);
        return () -> onClose(key);
    }

    private static String truncate(String name) {
        return Ascii.truncate(name, MAX_NAME_CHARS, "...");
    }

    /// Removes the certificate that has been unused for longest. Returns false if all are in use.
    private boolean evict() {
        var oldest = entries.values().stream()
                .filter(entry -> entry.getOpenConnections() == 0)
                .min(Comparator.comparingLong(ClientCertificate::getLastSeen));
        oldest.ifPresent(entry -> {
            entries.remove(CertificateRecords.key(entry));
            incompleteUntil = Math.max(incompleteUntil, entry.getLastSeen() + RETENTION.toMillis());
        });
        return oldest.isPresent();
    }

    private synchronized void onClose(ClientCertificate key) {
        entries.computeIfPresent(
                key,
                (_, entry) -> entry.toBuilder()
                        .setLastSeen(clock.millis())
                        .setOpenConnections(entry.getOpenConnections() - 1)
                        .build());
    }

    private synchronized void onOmittedClose() {
        omittedConnections--;
        incompleteUntil = clock.millis() + RETENTION.toMillis();
    }

    public ClientCertificates report() {
        return seenWithin(RETENTION);
    }

    /// Returns the validity of the first certificate to expire of each name.
    public Map<String, FileMetrics.Validity> validityByName() {
        var validities = new TreeMap<String, FileMetrics.Validity>();
        for (var entry :
                CertificateRecords.merge(List.of(seenWithin(METRIC_RETENTION))).getCertificatesList()) {
            validities.putIfAbsent(
                    entry.getName(), new FileMetrics.Validity(entry.getNotBefore() / 1000, entry.getNotAfter() / 1000));
        }
        return validities;
    }

    private synchronized ClientCertificates seenWithin(Duration period) {
        long now = clock.millis();
        var record = ClientCertificates.newBuilder().setComplete(omittedConnections == 0 && now >= incompleteUntil);
        for (var entry : entries.values()) {
            if (entry.getOpenConnections() > 0) {
                record.addCertificates(entry.toBuilder().setLastSeen(now));
            } else if (now - entry.getLastSeen() < period.toMillis()) {
                record.addCertificates(entry);
            }
        }
        return record.build();
    }
}
