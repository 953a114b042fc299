package dev.cetera.node.certificate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.ceterapb.ClientCertificate;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class SeenCertificatesTest {
    private Instant now = Instant.parse("2030-01-01T00:00:00Z");
    private final SeenCertificates seen = new SeenCertificates(() -> now);

    private Runnable connect(String name, long issued) {
        now = now.plusSeconds(1);
        return seen.onConnect(ClientCertificate.newBuilder()
                .setName(name)
                .setNotBefore(issued)
                .setNotAfter(issued + 100)
                .build());
    }

    private List<Long> listed() {
        return CertificateRecords.merge(List.of(seen.report())).getCertificatesList().stream()
                .map(ClientCertificate::getNotBefore)
                .toList();
    }

    @Test
    void renewalHidesTheOldCertificateUnlessItIsStillInUse() {
        var closeOld = connect("app", 1);
        connect("app", 2);
        assertThat(listed()).containsExactly(1L, 2L);
        closeOld.run();
        assertThat(listed()).containsExactly(2L);
        connect("app", 1).run();
        connect("app", 2).run();
        assertThat(listed()).containsExactly(1L, 2L);
        now = now.plus(SeenCertificates.RETENTION);
        assertThat(listed()).as("only the open connection").containsExactly(2L);
    }

    @Test
    void fullRecordKeepsConnectedClientsAndSaysThatItIsIncomplete() {
        connect("connected", 0);
        assertThat(seen.report().getComplete()).isTrue();
        for (int i = 1; i < 2 * SeenCertificates.MAX_CERTIFICATES; i++) {
            connect("job-" + i, i).run();
        }
        assertThat(listed()).hasSize(SeenCertificates.MAX_CERTIFICATES).contains(0L);
        assertThat(seen.report().getComplete()).isFalse();
        now = now.plus(SeenCertificates.RETENTION);
        assertThat(seen.report().getComplete()).isTrue();
    }
}
