package dev.cetera.node.bootstrap;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.disk.Disk;
import dev.cetera.disk.OpenMode;
import dev.cetera.logs.Log;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;

/// The contents of `member/autopilot`, a JSON file that etcd ignores. Immutable.
///
/// @param joinId the ID under which this member waits to start, or 0. No member has run under it
/// @param damage why the directory must be replaced, or empty
/// @param knownPeerUrls the peer URLs of the cluster that this member has seen
/// @param members the members when it joined, which its log does not name at first
public record AutopilotFile(long joinId, String damage, List<String> knownPeerUrls, List<Member> members) {
    public static final AutopilotFile NONE = new AutopilotFile(0, "", List.of(), List.of());

    private static final String NAME = "autopilot";
    private static final int MAX_BYTES = 1 << 20;
    private static final Log LOG = Log.of("autopilot");

    public AutopilotFile {
        knownPeerUrls = List.copyOf(knownPeerUrls);
        members = List.copyOf(members);
    }

    /// Reads the file of a member directory. A malformed one counts as absent, which at worst costs a new ID.
    public static AutopilotFile read(Disk disk, Path memberDir) throws IOException {
        var path = memberDir.resolve(NAME);
        if (!disk.exists(path)) {
            return NONE;
        }
        var content = ByteBuffer.allocate((int) Math.min(disk.size(path), MAX_BYTES));
        try (var in = disk.open(path, OpenMode.READ)) {
            var _ = in.read(content, 0);
        }
        try {
            var json = JsonParser.parseString(new String(content.array(), StandardCharsets.UTF_8))
                    .getAsJsonObject();
            return new AutopilotFile(
                    Long.parseUnsignedLong(json.get("joinID").getAsString(), 16),
                    json.get("damage").getAsString(),
                    json.getAsJsonArray("knownPeerURLs").asList().stream()
                            .map(JsonElement::getAsString)
                            .toList(),
                    Member.listFromJson(json.get("members").toString()));
        } catch (IOException | RuntimeException malformed) {
            LOG.warning("ignoring the malformed file " + path + " (" + malformed + ")");
            return NONE;
        }
    }

    /// Replaces the file atomically and durably.
    public void write(Disk disk, Path memberDir) throws IOException {
        var json = new JsonObject();
        json.addProperty("joinID", MemberId.text(joinId));
        json.addProperty("damage", damage);
        var urls = new JsonArray();
        knownPeerUrls.forEach(urls::add);
        json.add("knownPeerURLs", urls);
        var list = new JsonArray();
        members.forEach(member -> list.add(JsonParser.parseString(member.json())));
        json.add("members", list);
        var temporary = memberDir.resolve(NAME + ".tmp");
        try (var out = disk.open(temporary, OpenMode.CREATE)) {
            out.truncate(0);
            out.write(ByteBuffer.wrap((json + "\n").getBytes(StandardCharsets.UTF_8)), 0);
            out.sync();
        }
        disk.rename(temporary, memberDir.resolve(NAME));
        disk.syncDirectory(memberDir);
    }
}
