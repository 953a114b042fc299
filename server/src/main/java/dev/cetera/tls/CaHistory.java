package dev.cetera.tls;

import dev.cetera.ca.ClusterCa;
import dev.cetera.ca.PrivateFiles;
import dev.cetera.logs.Log;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Remembers the cluster CAs that a member has seen dropped, so that a stale file cannot bring them back. Not
/// thread-safe.
final class CaHistory {
    private static final Log LOG = Log.of("pkg/transport");

    /// One ID per line.
    private final Path droppedFile;

    private final Set<String> dropped = new HashSet<>();
    private @Nullable ClusterCa current;

    CaHistory(Path droppedFile) throws TlsException {
        this.droppedFile = droppedFile;
        try {
            if (Files.exists(droppedFile)) {
                dropped.addAll(Files.readAllLines(droppedFile, StandardCharsets.ISO_8859_1));
            }
        } catch (IOException e) {
            throw new TlsException("cannot read " + droppedFile + " (" + e + ")", e);
        }
    }

    /// Records the new contents of a CA file, and logs how they differ.
    ///
    /// @throws TlsException if they contain a dropped CA
    void advance(Path file, ClusterCa next) throws TlsException {
        for (var id : ids(next)) {
            if (dropped.contains(id)) {
                throw new TlsException(file + " is outdated: it brings back the dropped CA " + id
                        + ". Copy the current file; to trust that CA again, delete " + droppedFile + " and restart");
            }
        }
        var previous = current;
        current = next;
        if (previous == null || ids(previous).equals(ids(next))) {
            return;
        }
        var change = "the cluster CAs of " + file + " have changed from " + ids(previous) + " to " + ids(next);
        if (Collections.disjoint(ids(previous), ids(next))) {
            LOG.warning(
                    change
                            + ", so all earlier certificates are refused; if this is the wrong file, put back the previous one");
            return;
        }
        LOG.info(change);
        if (previous.isRotating() && !ids(next).contains(previous.retiringId())) {
            drop(previous.retiringId());
        }
    }

    private void drop(String id) {
        dropped.add(id);
        try {
            PrivateFiles.replace(droppedFile, String.join("\n", dropped) + "\n");
        } catch (IOException e) {
            LOG.warning("a restart will forget that CA " + id + " was dropped (" + e + ")");
        }
    }

    private static List<String> ids(ClusterCa ca) {
        return ca.isRotating() ? List.of(ca.activeId(), ca.retiringId()) : List.of(ca.activeId());
    }
}
