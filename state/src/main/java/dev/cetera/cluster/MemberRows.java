package dev.cetera.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import dev.cetera.cluster.BucketWrite.Table;
import dev.cetera.v2.V2FormatException;
import dev.cetera.version.Version;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The membership as rows of the backend.
///
/// ```
/// members          <hex id>         {"id":1,"peerURLs":["http://…"],"name":"m1","clientURLs":["http://…"]}
/// members_removed  <hex id>         removed
/// cluster          clusterVersion   3.5.0
/// cluster          downgrade        {"target-version":"3.5.0","enabled":true}
/// ```
public final class MemberRows {
    public static final String VERSION_KEY = "clusterVersion";
    public static final String DOWNGRADE_KEY = "downgrade";

    private MemberRows() {}

    /// Returns the rows of all members, all removed members and the cluster version.
    public static List<BucketWrite> putAll(Membership membership) {
        var rows = new ArrayList<BucketWrite>();
        membership.members().forEach(member -> rows.add(putMember(member)));
        membership.removed().stream().sorted().forEach(id -> rows.add(markRemoved(id)));
        if (membership.version() != null) {
            rows.add(putVersion(membership.version()));
        }
        return rows;
    }

    static BucketWrite putMember(Member member) {
        return row(Table.MEMBERS, MemberId.text(member.id()), member.json());
    }

    static BucketWrite deleteMember(long id) {
        return new BucketWrite(Table.MEMBERS, MemberId.text(id).getBytes(UTF_8), null);
    }

    static BucketWrite markRemoved(long id) {
        return row(Table.MEMBERS_REMOVED, MemberId.text(id), "removed");
    }

    public static BucketWrite putVersion(Version version) {
        return row(Table.CLUSTER, VERSION_KEY, version.text());
    }

    static BucketWrite putDowngrade(@Nullable Version target) {
        var json = "{\"target-version\":\"" + (target == null ? "" : target.text()) + "\",\"enabled\":"
                + (target != null) + "}";
        return row(Table.CLUSTER, DOWNGRADE_KEY, json);
    }

    private static BucketWrite row(Table table, String key, String value) {
        return new BucketWrite(table, key.getBytes(UTF_8), value.getBytes(UTF_8));
    }

    public static Member readMember(byte[] value) throws V2FormatException {
        return MemberJson.read(new String(value, UTF_8)).member();
    }

    public static long readId(byte[] key) throws V2FormatException {
        var text = new String(key, UTF_8);
        return MemberId.parse(text).orElseThrow(() -> new V2FormatException("invalid member ID: " + text));
    }

    /// Returns the target version in a downgrade row, or null if no downgrade is enabled.
    public static @Nullable Version readDowngradeTarget(byte[] value) throws V2FormatException {
        var json = new String(value, UTF_8);
        try {
            var row = JsonParser.parseString(json).getAsJsonObject();
            if (!row.has("enabled") || !row.get("enabled").getAsBoolean()) {
                return null;
            }
            return readVersion(
                    row.has("target-version") ? row.get("target-version").getAsString() : "");
        } catch (JsonParseException | IllegalStateException | UnsupportedOperationException e) {
            throw new V2FormatException("invalid downgrade record: " + json, e);
        }
    }

    static Version readVersion(String text) throws V2FormatException {
        var version = Version.parse(text);
        if (version == null) {
            throw new V2FormatException("invalid cluster version: " + text);
        }
        return version;
    }
}
