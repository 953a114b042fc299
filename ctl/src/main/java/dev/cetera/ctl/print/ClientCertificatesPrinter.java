package dev.cetera.ctl.print;

import dev.cetera.api.ceterapb.ClientCertificate;
import dev.cetera.api.ceterapb.ClientCertificates;
import java.time.Instant;
import java.util.stream.Collectors;

/// Formats the result of `cluster certificates`. Stateless.
public final class ClientCertificatesPrinter {
    private ClientCertificatesPrinter() {}

    public static Printable list(ClientCertificates record) {
        var table = new Columns<ClientCertificate>()
                .add("Name", certificate -> ClusterStatusPrinter.escape(certificate.getName()))
                .add("CA", certificate -> ClusterStatusPrinter.escape(certificate.getCa()))
                .add("Expires", certificate -> time(certificate.getNotAfter()))
                .add("Last Seen", certificate -> time(certificate.getLastSeen()))
                .add("Connections", ClientCertificate::getOpenConnections)
                .table(record.getCertificatesList());
        return Printable.of(record, out -> {
                    out.print(table.render(Table.Frame.ASCII));
                    if (!record.getComplete()) {
                        out.line(
                                "The list is incomplete: a member is down, keeps no record, or has seen too many certificates.");
                    }
                })
                .withTable(table)
                .withJson(() -> json(record));
    }

    private static String json(ClientCertificates record) {
        var certificates = record.getCertificatesList().stream()
                .map(ClientCertificatesPrinter::json)
                .collect(Collectors.joining(",", "[", "]"));
        return new JsonPrinter()
                .open()
                .name("certificates")
                .raw(certificates)
                .name("complete")
                .raw(record.getComplete())
                .close()
                .toString();
    }

    private static String json(ClientCertificate certificate) {
        return new JsonPrinter()
                .open()
                .name("name")
                .text(certificate.getName())
                .name("ca")
                .text(certificate.getCa())
                .name("expiry")
                .text(time(certificate.getNotAfter()))
                .name("lastSeen")
                .text(time(certificate.getLastSeen()))
                .name("connections")
                .raw(certificate.getOpenConnections())
                .close()
                .toString();
    }

    private static String time(long unixMillis) {
        return Instant.ofEpochSecond(unixMillis / 1000).toString();
    }
}
