package dev.cetera.lab.sim;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.SnapshotRequest;
import dev.cetera.disk.FakeDisk;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import dev.cetera.mvcc.Outcome.Done;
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
    /// @param at the time the client received its last byte
    private record Saved(String member, long at, long revision) {}

    private final ReferenceLog referenceLog;
    private final EventQueue eventQueue;
    private final List<Saved> all = new ArrayList<>();

    Backups(ReferenceLog referenceLog, EventQueue eventQueue) {
        this.referenceLog = referenceLog;
        this.eventQueue = eventQueue;
    }

    int count() {
        return all.size();
    }

    /// Checks a snapshot that a client has just saved.
    ///
    /// @param saved the database, followed by its SHA-256 checksum
    void inspect(String member, ByteString saved) {
        var database = saved.substring(0, saved.size() - CHECKSUM_BYTES).toByteArray();
        ReferenceLog.check(
                ByteString.copyFrom(sha256(database)).equals(saved.substring(database.length)),
                () -> "the snapshot of " + member + " has a wrong checksum");
        var disk = new FakeDisk(1);
        var path = Path.of("/saved/db");
        disk.put(path, database);
        try (var backend = Backend.open(disk, path)) {
            var store = Store.restore(backend).store();
            long revision = store.view().revision();
            var everything = RangeQuery.between(new byte[] {0}, new byte[] {0});
            if (!(store.range(everything) instanceof Done<RangeResult>(var found))) {
                throw ReferenceLog.broken("the snapshot of " + member + " has no keys to read");
            }
            StateChecks.checkKeys(
                    "the snapshot of " + member + " at revision " + revision,
                    List.copyOf(referenceLog.model().at(revision).values()),
                    found);
            all.add(new Saved(member, eventQueue.now(), revision));
        } catch (IOException damaged) {
            throw new UncheckedIOException("the snapshot of " + member + " can't be read", damaged);
        }
    }

    private static byte[] sha256(byte[] bytes) {
        try {
            return MessageDigest.getInstance("SHA-256").digest(bytes);
        } catch (NoSuchAlgorithmException absent) {
            throw new IllegalStateException("every JDK has SHA-256", absent);
        }
    }

    /// Checks each snapshot against the member's earlier responses. Responses from before a restart count too,
    /// because a member serves only after it has recovered that state.
    void check(History history) {
        for (var one : all) {
            var calls = history.operations().stream()
                    .filter(call -> call.member().equals(one.member()))
                    .toList();
            long requestedAt = calls.stream()
                    .filter(call -> call.request() instanceof SnapshotRequest && call.ended() == one.at())
                    .mapToLong(Operation::called)
                    .min()
                    .orElseThrow();
            long exposedRevision = calls.stream()
                    .filter(call -> call.ended() <= requestedAt)
                    .mapToLong(Backups::headerRevision)
                    .max()
                    .orElse(0);
            ReferenceLog.check(
                    one.revision() >= exposedRevision,
                    () -> "the snapshot of " + one.member() + " ends with revision " + one.revision()
                            + ", and the member had shown " + exposedRevision + " before");
        }
    }

    /// Returns the revision in the response header, or 0 if there is none.
    private static long headerRevision(Operation call) {
        return call.outcome() instanceof Outcome.Answered(var response) ? revision(response) : 0;
    }

    private static long revision(Message response) {
        var field = response.getDescriptorForType().findFieldByName("header");
        return field != null && response.getField(field) instanceof ResponseHeader header ? header.getRevision() : 0;
    }
}
