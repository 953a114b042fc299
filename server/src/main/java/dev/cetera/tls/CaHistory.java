package dev.cetera.tls;

import dev.cetera.ca.ClusterCa;
import dev.cetera.ca.PrivateFiles;
import dev.cetera.disk.Disk;
import dev.cetera.disk.MemberOwner;
import dev.cetera.disk.OpenMode;
import dev.cetera.logs.Log;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Remembers how far the rotations of the cluster CAs have got, so that a stale file cannot bring back a dropped CA.
///
/// A CA is *established* once a file has it without its predecessor. That predecessor has then been dropped, whether
/// the member sees the file with both CAs earlier or later. Thread-safe.
final class CaHistory {
    private static final Log LOG = Log.of("pkg/transport");
    private static final String ESTABLISHED = " established";
    private static final String SUCCEEDS = " succeeds ";

    private final Path droppedFile;

    /// The lines of the file, oldest first: `ID` for a dropped CA, `ID established`, and `ID succeeds ID`.
    private final Set<String> facts = new LinkedHashSet<>();

    private Set<String> storedFacts;
    private @Nullable ClusterCa current;

    CaHistory(Path droppedFile) throws TlsException {
        this.droppedFile = droppedFile;
        try {
            if (Files.exists(droppedFile)) {
                facts.addAll(Files.readAllLines(droppedFile, StandardCharsets.ISO_8859_1));
            }
        } catch (IOException e) {
            throw new TlsException("cannot read " + droppedFile + " (" + e + ")", e);
        }
        storedFacts = Set.copyOf(facts);
    }

    /// Records the new contents of a CA file, and logs how they differ.
    ///
    /// @throws TlsException if they contain a dropped CA
    synchronized void advance(Path file, ClusterCa next) throws TlsException {
        if (next.isRotating() && facts.contains(next.activeId() + ESTABLISHED)) {
            // A refused file must not invalidate the one in use.
            if (current == null || !ids(current).contains(next.retiringId())) {
                facts.add(next.retiringId());
                store();
            }
            throw outdated(file, next.retiringId());
        }
        for (var id : ids(next)) {
            if (facts.contains(id)) {
                throw outdated(file, id);
            }
        }
        if (next.isRotating()) {
            facts.add(next.activeId() + SUCCEEDS + next.retiringId());
        }
        establish(ids(next).getLast());
        store();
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
    }

    /// Returns the IDs of the CAs that are known to be dropped.
    synchronized Set<String> droppedIds() {
        return facts.stream()
                .filter(fact -> !fact.isEmpty() && !fact.contains(" "))
                .collect(Collectors.toUnmodifiableSet());
    }

    private void establish(String id) {
        // An operator who puts back the previous file withdraws the ones that came too early.
        facts.removeAll(facts.stream()
                .dropWhile(fact -> !fact.equals(id + ESTABLISHED))
                .skip(1)
                .filter(fact -> fact.endsWith(ESTABLISHED))
                .toList());
        facts.add(id + ESTABLISHED);
        var prefix = id + SUCCEEDS;
        facts.addAll(facts.stream()
                .filter(fact -> fact.startsWith(prefix))
                .map(fact -> fact.substring(prefix.length()))
                .toList());
    }

    private TlsException outdated(Path file, String droppedId) {
        return new TlsException(file + " is outdated: it brings back the dropped CA " + droppedId
                + ". Copy the current file; to trust that CA again, delete " + droppedFile + " and restart");
    }

    /// Writes the file if there are new facts, unless the member has yet to create its directory.
    synchronized void store() {
        var memberDir = droppedFile.resolveSibling(".");
        if (facts.equals(storedFacts) || !Files.isDirectory(memberDir)) {
            return;
        }
        try {
            if (!Files.exists(droppedFile, LinkOption.NOFOLLOW_LINKS)) {
                // An empty file has no facts, and its replacement keeps its owner.
                MemberOwner.of(memberDir)
                        .decorate(Disk.real())
                        .open(droppedFile, OpenMode.CREATE)
                        .close();
            }
            PrivateFiles.replace(droppedFile, String.join("\n", facts) + "\n");
            storedFacts = Set.copyOf(facts);
        } catch (IOException e) {
            LOG.warning("a restart may forget which CAs were dropped (" + e + ")");
        }
    }

    private static List<String> ids(ClusterCa ca) {
        return ca.isRotating() ? List.of(ca.activeId(), ca.retiringId()) : List.of(ca.activeId());
    }
}
