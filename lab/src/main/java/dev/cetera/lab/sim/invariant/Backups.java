package dev.cetera.lab.sim.invariant;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.SnapshotRequest;
import dev.cetera.disk.FakeDisk;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.host.StateChecks;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.mvcc.Outcome.Success;
import dev.cetera.mvcc.RangeQuery;
import dev.cetera.mvcc.RangeResult;
import dev.cetera.mvcc.Store;
import dev.cetera.schema.Backend;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;

/// Checks the snapshots that clients save. Each must open, match the model at its revision, and contain every revision
/// that the member had exposed before. Confined to the simulation thread.
final class Backups {
    private static final int CHECKSUM_BYTES = 32;

    /// A saved snapshot.
    ///
    /// @param savedNanos the time the client received its last byte
    private record SavedSnapshot(String member, long savedNanos, long revision) {}

    private final ReferenceLog referenceLog;
    private final EventQueue eventQueue;
    private final List<SavedSnapshot> snapshots = new ArrayList<>();

    Backups(ReferenceLog referenceLog, EventQueue eventQueue) {
        this.referenceLog = referenceLog;
        this.eventQueue = eventQueue;
    }

    int count() {
        return snapshots.size();
    }

    /// Checks a snapshot that a client has just saved.
    ///
    /// @param contents the database, followed by its SHA-256 checksum
    void inspect(String member, ByteString contents) {
        var database = contents.substring(0, contents.size() - CHECKSUM_BYTES).toByteArray();
        ReferenceLog.check(
                ByteString.copyFrom(sha256(database)).equals(contents.substring(database.length)),
                () -> "the snapshot of " + member + " has a wrong checksum");
        var disk = new FakeDisk(1);
        var path = Path.of("/saved/db");
        disk.put(path, database);
        try (var backend = Backend.open(disk, path)) {
            var store = Store.restore(backend).store();
            long revision = store.view().revision();
            var allKeys = RangeQuery.between(new byte[] {0}, new byte[] {0});
            if (!(store.range(allKeys) instanceof Success<RangeResult>(var result))) {
                throw ReferenceLog.violation("the snapshot of " + member + " has no keys to read");
            }
            StateChecks.checkKeys(
                    "the snapshot of " + member + " at revision " + revision,
                    List.copyOf(referenceLog.model().keysAt(revision).values()),
                    result);
            snapshots.add(new SavedSnapshot(member, eventQueue.now(), revision));
        } catch (IOException e) {
            throw new UncheckedIOException("the snapshot of " + member + " can't be read", e);
        }
    }

    private static byte[] sha256(byte[] bytes) {
        try {
            return MessageDigest.getInstance("SHA-256").digest(bytes);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }

    /// Checks each snapshot against the member's earlier responses. Responses from before a restart count too,
    /// because a member serves only after it has recovered that state.
    void check(History history) {
        for (var snapshot : snapshots) {
            var calls = history.operations().stream()
                    .filter(call -> call.member().equals(snapshot.member()))
                    .toList();
            long requestedAt = calls.stream()
                    .filter(call ->
                            call.request() instanceof SnapshotRequest && call.endNanos() == snapshot.savedNanos())
                    .mapToLong(Operation::startNanos)
                    .min()
                    .orElseThrow();
            long exposedRevision = calls.stream()
                    .filter(call -> call.endNanos() <= requestedAt)
                    .mapToLong(Backups::headerRevision)
                    .max()
                    .orElse(0);
            ReferenceLog.check(
                    snapshot.revision() >= exposedRevision,
                    () -> "the snapshot of " + snapshot.member() + " ends with revision " + snapshot.revision()
                            + ", and the member had shown " + exposedRevision + " before");
        }
    }

    /// Returns the revision in the response header, or 0 if there is none.
    private static long headerRevision(Operation call) {
        return call.outcome() instanceof Outcome.Succeeded(var response) ? revision(response) : 0;
    }

    private static long revision(Message response) {
        var field = response.getDescriptorForType().findFieldByName("header");
        return field != null && response.getField(field) instanceof ResponseHeader header ? header.getRevision() : 0;
    }
}
