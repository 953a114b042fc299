package dev.cetera.node.certificate;

import dev.cetera.api.ceterapb.ClientCertificate;
import dev.cetera.api.ceterapb.ClientCertificates;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.stream.Collectors;

/// Merges records of client certificates. Stateless.
public final class CertificateRecords {
    private CertificateRecords() {}

    /// Returns each certificate once, the first to expire first, without those that their clients have replaced.
    public static ClientCertificates merge(List<ClientCertificates> records) {
        var merged = new HashMap<ClientCertificate, ClientCertificate>();
        for (var record : records) {
            record.getCertificatesList()
                    .forEach(certificate -> merged.merge(key(certificate), certificate, CertificateRecords::sum));
        }
        var byName = merged.values().stream().collect(Collectors.groupingBy(ClientCertificate::getName));
        var current = byName.values().stream()
                .flatMap(sameName ->
                        sameName.stream().filter(old -> sameName.stream().noneMatch(other -> replaces(other, old))))
                .sorted(Comparator.comparingLong(ClientCertificate::getNotAfter)
                        .thenComparing(ClientCertificate::getName))
                .toList();
        return ClientCertificates.newBuilder()
                .addAllCertificates(current)
                .setComplete(records.stream().allMatch(ClientCertificates::getComplete))
                .build();
    }

    /// An old certificate that connects after the new one has appeared belongs to another host.
    private static boolean replaces(ClientCertificate renewed, ClientCertificate old) {
        return old.getOpenConnections() == 0
                && renewed.getNotBefore() >= old.getNotBefore()
                && renewed.getFirstConnect() > old.getLastConnect();
    }

    /// Returns the fields that identify a certificate.
    static ClientCertificate key(ClientCertificate certificate) {
        return certificate.toBuilder()
                .clearFirstConnect()
                .clearLastConnect()
                .clearLastSeen()
                .clearOpenConnections()
                .build();
    }

    static ClientCertificate sum(ClientCertificate a, ClientCertificate b) {
        return a.toBuilder()
                .setFirstConnect(Math.min(a.getFirstConnect(), b.getFirstConnect()))
                .setLastConnect(Math.max(a.getLastConnect(), b.getLastConnect()))
                .setLastSeen(Math.max(a.getLastSeen(), b.getLastSeen()))
                .setOpenConnections(a.getOpenConnections() + b.getOpenConnections())
                .build();
    }
}
