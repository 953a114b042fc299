package dev.cetera.node.bootstrap;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.disk.Disk;
import java.io.IOException;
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

    public AutopilotFile {
        knownPeerUrls = List.copyOf(knownPeerUrls);
        members = List.copyOf(members);
    }

    /// Reads the file of a member directory. A malformed one counts as absent, which at worst costs a new ID.
    public static AutopilotFile read(Disk disk, Path memberDir) throws IOException {
        return new JsonFile(disk, memberDir, NAME).read(AutopilotFile::decode, NONE);
    }

    private static AutopilotFile decode(JsonObject json) throws IOException {
        return new AutopilotFile(
                Long.parseUnsignedLong(json.get("joinID").getAsString(), 16),
                json.get("damage").getAsString(),
                json.getAsJsonArray("knownPeerURLs").asList().stream()
                        .map(JsonElement::getAsString)
                        .toList(),
                Member.listFromJson(json.get("members").toString()));
    }

    /// Replaces the file atomically and durably.
    public void write(Disk disk, Path memberDir) throws IOException {
        var json = new JsonObject();
        json.addProperty("joinID", MemberId.text(joinId));
        json.addProperty("damage", damage);
        var urls = new JsonArray();
        knownPeerUrls.forEach(urls::add);
        json.add("knownPeerURLs", urls);
        var memberArray = new JsonArray();
        members.forEach(member -> memberArray.add(JsonParser.parseString(member.json())));
        json.add("members", memberArray);
        new JsonFile(disk, memberDir, NAME).write(json);
    }
}
