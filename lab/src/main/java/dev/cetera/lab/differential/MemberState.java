package dev.cetera.lab.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.TextFormat;
import dev.cetera.api.authpb.Role;
import dev.cetera.api.authpb.User;
import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.SnapshotResponse;
import dev.cetera.api.leasepb.Lease;
import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.ReadTx;
import dev.cetera.disk.Disk;
import dev.cetera.schema.Bucket;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/// The replicated state of one member as named text items: what it serves from memory, and the rows of its backend.
///
/// @param items the items by name, such as `key /app/1` or `user alice`; the first word is the kind
/// @param complete false for a learner, which serves only its keys
record MemberState(SortedMap<String, String> items, boolean complete) {
    private static final int HASH_OF_NO_KEYS = 1084519789;

    private static final Request ALL_KEYS = new Request(
            "Range",
            RangeRequest.newBuilder()
                    .setKey(Values.ZERO_BYTE)
                    .setRangeEnd(Values.ZERO_BYTE)
                    .setSerializable(true)
                    .build());

    static MemberState read(Deployment cluster, int member, Topology topology) {
        Client client = cluster.client();
        client.catchUp(member);
        var items = new TreeMap<String, String>();
        Outcome keys = client.sendAsRoot(member, ALL_KEYS);
        if (keys.response() instanceof RangeResponse range) {
            items.put("key revision", Long.toString(range.getHeader().getRevision()));
            range.getKvsList().forEach(kv -> items.put("key " + text(kv.getKey()), ScriptFormat.print(kv)));
        } else {
            items.put("key revision", keys.toString());
        }
        if (topology.learners().contains(member)) {
            return new MemberState(items, false);
        }
        items.put("leases", fetchNormalized(client, member, "LeaseLeases"));
        items.put("members", fetchNormalized(client, member, "MemberList"));
        Outcome hash = currentHash(client, member);
        items.put("history", hash.response() instanceof HashKVResponse response ? text(response) : hash.toString());
        Outcome snapshot = client.sendAsRoot(member, Request.empty("Snapshot"));
        if (snapshot.response() instanceof SnapshotResponse response) {
            Path file = cluster.processes().directory().resolve("state.db");
            readBackend(file, response.getBlob(), client.placeholders(), topology.version(), items);
        } else {
            items.put("backend", snapshot.toString());
        }
        return new MemberState(items, true);
    }

    /// From 3.5 on, etcd caches the hash of a compaction at revision 0, and returns it for "the current revision" until
    /// it restarts. That hash covers no key, so it is requested again by number.
    private static Outcome currentHash(Client client, int member) {
        Outcome hash = client.sendAsRoot(member, Request.empty("HashKV"));
        if (hash.response() instanceof HashKVResponse response
                && response.getHash() == HASH_OF_NO_KEYS
                && response.getCompactRevision() < 0) {
            var request = HashKVRequest.newBuilder()
                    .setRevision(response.getHeader().getRevision())
                    .build();
            return client.sendAsRoot(member, new Request("HashKV", request));
        }
        return hash;
    }

    /// Returns the names of the items that differ.
    List<String> differingItems(MemberState other) {
        var names = new TreeSet<>(items.keySet());
        names.addAll(other.items.keySet());
        return names.stream()
                .filter(name -> (complete && other.complete) || name.startsWith("key "))
                .filter(name -> !Objects.equals(items.get(name), other.items.get(name)))
                .toList();
    }

    private static String fetchNormalized(Client client, int member, String method) {
        Request request = Request.empty(method);
        return Normalizer.normalize(request.message(), client.sendAsRoot(member, request))
                .map(response -> Messages.without(response, "header"))
                .toString();
    }

    private static void readBackend(
            Path file, ByteString snapshot, Placeholders placeholders, Release version, Map<String, String> items) {
        try {
            Files.write(file, snapshot.toByteArray());
            try (ReadTx backend = Bolt.view(Disk.real(), file)) {
                forEachRow(backend, Bucket.AUTH, (key, value) -> items.put("auth " + text(key), hex(value)));
                forEachRow(backend, Bucket.AUTH_USERS, (key, value) -> items.put("user " + text(key), user(value)));
                forEachRow(
                        backend,
                        Bucket.AUTH_ROLES,
                        (key, value) -> items.put("role " + text(key), ScriptFormat.print(Role.parseFrom(value))));
                forEachRow(
                        backend,
                        Bucket.LEASE,
                        (key, value) -> items.put("lease " + hex(key), ScriptFormat.print(Lease.parseFrom(value))));
                forEachRow(
                        backend,
                        Bucket.ALARM,
                        (key, _) -> items.put(
                                "alarm " + ScriptFormat.print(placeholders.toPlaceholders(AlarmMember.parseFrom(key))),
                                "raised"));
                // Older releases do not read these rows, and leave stale ones.
                if (version.isAtLeast(Release.V3_6)) {
                    forEachRow(
                            backend,
                            Bucket.MEMBERS,
                            (key, value) -> items.put(
                                    "member " + placeholders.number(Long.parseUnsignedLong(key.toStringUtf8(), 16)),
                                    value.toStringUtf8().contains("\"isLearner\":true") ? "learner" : "voter"));
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private interface RowReader {
        void accept(ByteString key, ByteString value) throws IOException;
    }

    private static void forEachRow(ReadTx backend, Bucket name, RowReader reader) throws IOException {
        var bucket = backend.bucket(name.bytes());
        if (bucket != null) {
            var cursor = bucket.cursor();
            for (boolean hasEntry = cursor.first(); hasEntry; hasEntry = cursor.next()) {
                reader.accept(ByteString.copyFrom(cursor.key()), ByteString.copyFrom(cursor.value()));
            }
        }
    }

    /// Formats a user row. Password hashes are salted, so only their presence is compared; logins verify the
    /// passwords. Absent options equal empty ones.
    private static String user(ByteString row) throws InvalidProtocolBufferException {
        User user = User.parseFrom(row);
        ByteString hash = user.getPassword().isEmpty() ? ByteString.EMPTY : Values.bytes("hash");
        return ScriptFormat.print(
                user.toBuilder().setPassword(hash).setOptions(user.getOptions()).build());
    }

    private static String text(HashKVResponse hash) {
        return "hash " + hash.getHash() + ", compacted at " + hash.getCompactRevision();
    }

    private static String text(ByteString bytes) {
        return TextFormat.escapeBytes(bytes);
    }

    private static String hex(ByteString bytes) {
        return HexFormat.of().formatHex(bytes.toByteArray());
    }
}
