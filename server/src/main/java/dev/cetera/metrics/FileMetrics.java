package dev.cetera.metrics;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/// The metrics of a member's file systems and certificates, which are read at each scrape. Thread-safe.
public final class FileMetrics {
    private final Registry registry;

    FileMetrics(Registry registry) {
        this.registry = registry;
    }

    /// Exports the size and the available space of a directory's file system. Both are 0 if it cannot be read.
    ///
    /// @param name `data` or `wal`
    public void bindDirectory(String name, Path directory) {
        var file = directory.toFile();
        registry.gauge("cetera_disk_size_bytes", "Size of the directory's file system.", "dir", name)
                .bind(file::getTotalSpace);
        registry.gauge("cetera_disk_available_bytes", "Space that the member can still use there.", "dir", name)
                .bind(file::getUsableSpace);
    }

    public void bindCertificate(String file, Supplier<Instant> expiry) {
        registry.gauge(
                        "cetera_certificate_expiry_timestamp_seconds",
                        "Unix time at which the certificates in use from the file expire.",
                        "file",
                        file)
                .bind(() -> expiry.get().getEpochSecond());
    }

    /// The period in which a certificate is valid, in Unix seconds.
    public record Validity(long notBefore, long notAfter) {}

    public void bindClientCertificates(Supplier<Map<String, Validity>> byName) {
        registry.collectedGauge(
                "cetera_client_certificate_expiry_timestamp_seconds",
                "Unix time at which the first recently seen client certificate of this name expires.",
                () -> samples(byName.get(), Validity::notAfter));
        registry.collectedGauge(
                "cetera_client_certificate_lifetime_seconds",
                "Length of the validity period of that certificate.",
                () -> samples(byName.get(), validity -> validity.notAfter - validity.notBefore));
    }

    private static List<Registry.Sample> samples(Map<String, Validity> byName, ToLongFunction<Validity> value) {
        return byName.entrySet().stream()
                .map(entry -> new Registry.Sample(
                        (double) value.applyAsLong(entry.getValue()), List.of("name", entry.getKey())))
                .toList();
    }
}
