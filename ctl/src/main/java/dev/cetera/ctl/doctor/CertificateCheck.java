package dev.cetera.ctl.doctor;

import dev.cetera.api.ceterapb.ClientCertificates;
import dev.cetera.ca.Subjects;
import dev.cetera.ctl.doctor.MemberDiscovery.Members;
import dev.cetera.endpoint.EndpointAddress;
import dev.cetera.endpoint.TlsContexts;
import dev.cetera.golang.GoStrconv;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/// Finds certificates that have expired or soon will: those that members present on their client and peer URLs,
/// those of `--cert` and `--cacert`, and those that members have seen from clients. Stateless.
final class CertificateCheck {
    private static final Duration WARNING_PERIOD = Duration.ofDays(30);
    private static final int TIMEOUT_MILLIS = 2000;

    private CertificateCheck() {}

    static void run(ClusterClient client, Members members, Instant now, Findings findings) throws InterruptedException {
        var memberByUrl = new LinkedHashMap<String, String>();
        for (var member : members.listed()) {
            var urls = new ArrayList<>(member.getPeerURLsList());
            var reachable = members.reachable().stream()
                    .filter(candidate -> candidate.id() == member.getID())
                    .findFirst();
            if (reachable.isEmpty()) {
                urls.addAll(member.getClientURLsList());
            } else if (client.http().isSecure(reachable.get().endpoint())) {
                urls.add("https://"
                        + EndpointAddress.parse(reachable.get().endpoint()).authority());
            }
            urls.stream()
                    .filter(url -> url.startsWith("https://"))
                    .forEach(url -> memberByUrl.putIfAbsent(url, MemberDiscovery.name(member)));
        }
        var chains = ClusterClient.inParallel(memberByUrl.keySet(), CertificateCheck::fetchServerChain)
                .iterator();
        memberByUrl.forEach((url, member) -> {
            var chain = chains.next();
            if (chain.isEmpty()
                    && members.reachable().stream()
                            .anyMatch(candidate -> candidate.name().equals(member))) {
                findings.addNotChecked(member, "the certificate of " + url + ": no TLS response from this host", "");
            }
            chain.forEach(certificate -> checkExpiry(member, url, certificate, now, findings));
        });
        var encryption = client.target().encryption();
        read(encryption.certificate())
                .forEach(candidate -> checkExpiry(Findings.CLUSTER, "--cert", candidate, now, findings));
        // Check only the CA that expires last, because a bundle may keep an old CA alongside its successor.
        read(encryption.caFile()).stream()
                .max(Comparator.comparing(X509Certificate::getNotAfter))
                .ifPresent(candidate -> checkExpiry(Findings.CLUSTER, "--cacert", candidate, now, findings));
    }

    private static void checkExpiry(
            String member, String source, X509Certificate certificate, Instant now, Findings findings) {
        var notAfter = certificate.getNotAfter().toInstant();
        if (!isDue(certificate.getNotBefore().toInstant(), notAfter, now)) {
            return;
        }
        boolean expired = now.isAfter(notAfter);
        findings.add(
                expired ? Severity.UNSAFE : Severity.WARNING,
                Check.CERTIFICATE_EXPIRY,
                member,
                "the certificate \"" + certificate.getSubjectX500Principal().getName() + "\" of " + source
                        + (expired ? " expired at " : " expires at ") + notAfter,
                remedy(!Subjects.issuerId(certificate).isEmpty()));
    }

    /// Only warns of an expired one: its client may be retired, or may have a new file for its next connection.
    static void checkClients(ClientCertificates clients, Instant now, Findings findings) {
        for (var client : clients.getCertificatesList()) {
            var notAfter = Instant.ofEpochMilli(client.getNotAfter());
            if (isDue(Instant.ofEpochMilli(client.getNotBefore()), notAfter, now)) {
                findings.add(
                        Severity.WARNING,
                        Check.CERTIFICATE_EXPIRY,
                        Findings.CLUSTER,
                        "the certificate of client " + GoStrconv.quote(client.getName()) + ", from CA "
                                + GoStrconv.quote(client.getCa())
                                + (now.isAfter(notAfter) ? ", expired at " : ", expires at ") + notAfter,
                        remedy(client.getCa().matches("[0-9a-f]+")));
            }
        }
    }

    private static boolean isDue(Instant notBefore, Instant notAfter, Instant now) {
        // Short-lived certificates are renewed automatically, usually after two thirds of their lifetime.
        var quarterLifetime = Duration.between(notBefore, notAfter).dividedBy(4);
        var period = quarterLifetime.compareTo(WARNING_PERIOD) < 0 ? quarterLifetime : WARNING_PERIOD;
        return !now.isBefore(notAfter.minus(period));
    }

    private static String remedy(boolean isOfClusterCa) {
        return isOfClusterCa
                ? "# Issue it again, and replace its files:\nceteractl ca issue FILE NAME --force"
                : "# Renew it and replace its file. With kubeadm:\nkubeadm certs renew all";
    }

    private static List<X509Certificate> read(@Nullable Path file) {
        if (file == null) {
            return List.of();
        }
        try {
            return TlsContexts.readCertificates(file);
        } catch (IOException | CertificateException _) {
            // The file is unused, or the connection would have failed.
            return List.of();
        }
    }

    /// Returns the chain that a server presents; empty if it presents none. The handshake is aborted at that point, so
    /// no client certificate is needed and nothing is sent to a server that has not been verified.
    private static List<X509Certificate> fetchServerChain(String url) {
        var recorder = new ChainRecorder();
        try (var socket = new Socket()) {
            var address = EndpointAddress.parse(url);
            socket.connect(new InetSocketAddress(address.host(), address.port()), TIMEOUT_MILLIS);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            var context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[] {recorder}, null);
            try (var tls =
                    (SSLSocket) context.getSocketFactory().createSocket(socket, address.host(), address.port(), true)) {
                tls.startHandshake();
            }
        } catch (IOException | GeneralSecurityException | IllegalArgumentException _) {
            // Expected: the recorder rejects every chain.
        }
        return recorder.chain;
    }

    private static final class ChainRecorder implements X509TrustManager {
        private List<X509Certificate> chain = List.of();

        @Override
        public void checkServerTrusted(X509Certificate[] presented, String type) throws CertificateException {
            chain = List.of(presented);
            throw new CertificateException("only the certificate was needed");
        }

        @Override
        public void checkClientTrusted(X509Certificate[] presented, String type) throws CertificateException {
            throw new CertificateException("not a server");
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
