package dev.cetera.node.bootstrap;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.cetera.api.ceterapb.KnownMember;
import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.cluster.BadClusterException;
import dev.cetera.cluster.InitialCluster;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.config.MemberSetting;
import dev.cetera.disk.Disk;
import dev.cetera.node.spi.MemberConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// What identifies a cluster to a member that has only flags: the names and peer URLs of its present and former
/// members, and its tokens. The replicated state has neither, so each member keeps them in `member/autopilot-history`,
/// and a new member copies them from the others. Immutable.
///
/// @param clusterId 0 if it is unknown
/// @param members oldest first, one for each pair of name and URL
/// @param tokenHashes the hashes of `--initial-cluster-token`; empty if the token is unknown
public record ClusterHistory(long clusterId, List<KnownMember> members, List<Long> tokenHashes) {
    public static final ClusterHistory NONE = new ClusterHistory(0, List.of(), List.of());

    private static final String NAME = "autopilot-history";
    private static final String DEFAULT_TOKEN = "etcd-cluster";
    private static final int MAX_MEMBERS = 64;

    /// How many of the oldest entries are never dropped. They include the initial members.
    private static final int KEPT_OLDEST = 16;

    public ClusterHistory {
        members = List.copyOf(members);
        tokenHashes = tokenHashes.stream().distinct().limit(MAX_MEMBERS).toList();
    }

    public static long tokenHash(String token) {
        return MemberId.ofInitialMember(List.of(), token);
    }

    /// Returns the hash of a member's token, or nothing for the default: a member that joins need not be given a token.
    public static List<Long> explicitToken(MemberConfig config) {
        return config.clusterToken().equals(DEFAULT_TOKEN) ? List.of() : List.of(tokenHash(config.clusterToken()));
    }

    public static ClusterHistory of(MemberReport report) {
        return NONE.withMembers(
                new ClusterHistory(report.getClusterID(), report.getHistoryList(), report.getTokenHashesList()));
    }

    /// Returns the members of an `--initial-cluster`, or none if it is malformed.
    public static ClusterHistory ofInitialCluster(String flag) {
        try {
            var initial = InitialCluster.parse(flag);
            return NONE.withMembers(initial.names().stream()
                    .map(name -> Member.of(0, initial.urls(name), name))
                    .toList());
        } catch (BadClusterException _) {
            return NONE;
        }
    }

    /// Returns what the flags of a running member say about the others.
    public static ClusterHistory ofFlags(MemberConfig config) {
        var joinUrls = config.settings().get(MemberSetting.JOIN).stream()
                .map(Object::toString)
                .toList();
        return ofInitialCluster(config.initialCluster())
                .withoutMembers(knownMember -> knownMember.getName().equals(config.name()))
                .withMembers(List.of(Member.of(0, joinUrls, "")))
                .withMembers(new ClusterHistory(0, List.of(), explicitToken(config)));
    }

    public ClusterHistory withMembers(List<Member> added) {
        var entries = added.stream()
                .flatMap(member -> member.peerUrls().stream().map(url -> knownMember(member.id(), member.name(), url)))
                .toList();
        return withMembers(new ClusterHistory(0, entries, List.of()));
    }

    /// Returns the union. Of two IDs for one name and URL, it keeps that of `newer`.
    public ClusterHistory withMembers(ClusterHistory newer) {
        var merged = new ArrayList<>(members);
        for (var added : newer.members) {
            int index = indexOf(merged, added.getName(), added.getPeerURL());
            if (index < 0) {
                merged.add(added);
            } else if (added.getID() != 0) {
                merged.set(index, added);
            }
            if (merged.size() > MAX_MEMBERS) {
                merged.remove(KEPT_OLDEST);
            }
        }
        return new ClusterHistory(
                newer.clusterId != 0 ? newer.clusterId : clusterId,
                merged,
                Stream.concat(tokenHashes.stream(), newer.tokenHashes.stream()).toList());
    }

    /// Returns whether a member has connected, or a process has claimed it.
    public boolean hasId(long id) {
        return members.stream().anyMatch(knownMember -> knownMember.getID() == id);
    }

    /// Adds the claim of a process to a member from `member add`, unless the member is already known.
    public ClusterHistory withClaim(KnownMember claim) {
        return hasId(claim.getID()) ? this : withMembers(new ClusterHistory(0, List.of(claim), List.of()));
    }

    public ClusterHistory withoutMembers(Predicate<KnownMember> condition) {
        return new ClusterHistory(
                clusterId, members.stream().filter(condition.negate()).toList(), tokenHashes);
    }

    /// Returns whether a member of this name has had one of these URLs.
    public boolean hasMember(String name, List<String> urls) {
        return urls.stream().anyMatch(url -> indexOf(members, name, url) >= 0);
    }

    /// Returns whether one of these URLs is in a member's `--join`, and no name is known for it, as after a restore.
    public boolean isOnlyJoinUrl(List<String> urls) {
        var entries = members.stream()
                .filter(knownMember -> urls.contains(knownMember.getPeerURL()))
                .toList();
        return !entries.isEmpty()
                && entries.stream()
                        .allMatch(knownMember -> knownMember.getID() == 0
                                && knownMember.getName().isEmpty());
    }

    /// Returns whether the two have a member with the same name and URL.
    public boolean overlaps(ClusterHistory other) {
        return other.members.stream()
                .anyMatch(knownMember -> hasMember(knownMember.getName(), List.of(knownMember.getPeerURL())));
    }

    /// Returns whether the cluster's token is known, and is none of these. An empty list contradicts nothing.
    public boolean hasDifferentToken(List<Long> tokens) {
        return !tokens.isEmpty() && !tokenHashes.isEmpty() && tokens.stream().noneMatch(tokenHashes::contains);
    }

    public boolean excludesDefaultToken() {
        return hasDifferentToken(List.of(tokenHash(DEFAULT_TOKEN)));
    }

    private static int indexOf(List<KnownMember> members, String name, String url) {
        for (int i = 0; i < members.size(); i++) {
            if (members.get(i).getName().equals(name)
                    && members.get(i).getPeerURL().equals(url)) {
                return i;
            }
        }
        return -1;
    }

    private static KnownMember knownMember(long id, String name, String url) {
        return KnownMember.newBuilder().setID(id).setName(name).setPeerURL(url).build();
    }

    // File

    public static ClusterHistory read(Disk disk, Path memberDir) throws IOException {
        return new JsonFile(disk, memberDir, NAME).read(ClusterHistory::decode, NONE);
    }

    private static ClusterHistory decode(JsonObject json) {
        var members = new ArrayList<KnownMember>();
        for (var element : json.getAsJsonArray("members")) {
            var member = element.getAsJsonObject();
            members.add(KnownMember.newBuilder()
                    .setID(Long.parseUnsignedLong(member.get("id").getAsString(), 16))
                    .setName(member.get("name").getAsString())
                    .setPeerURL(member.get("peerURL").getAsString())
                    .setClaimant(
                            member.has("claimant")
                                    ? Long.parseUnsignedLong(
                                            member.get("claimant").getAsString(), 16)
                                    : 0)
                    .build());
        }
        return new ClusterHistory(
                Long.parseUnsignedLong(json.get("clusterID").getAsString(), 16),
                members,
                json.getAsJsonArray("tokenHashes").asList().stream()
                        .map(hash -> Long.parseUnsignedLong(hash.getAsString(), 16))
                        .toList());
    }

    public void write(Disk disk, Path memberDir) throws IOException {
        var memberArray = new JsonArray();
        for (var knownMember : members) {
            var member = new JsonObject();
            member.addProperty("id", MemberId.text(knownMember.getID()));
            member.addProperty("name", knownMember.getName());
            member.addProperty("peerURL", knownMember.getPeerURL());
            if (knownMember.getClaimant() != 0) {
                member.addProperty("claimant", MemberId.text(knownMember.getClaimant()));
            }
            memberArray.add(member);
        }
        var hashes = new JsonArray();
        tokenHashes.forEach(hash -> hashes.add(Long.toHexString(hash)));
        var json = new JsonObject();
        json.addProperty("clusterID", MemberId.text(clusterId));
        json.add("members", memberArray);
        json.add("tokenHashes", hashes);
        new JsonFile(disk, memberDir, NAME).write(json);
    }
}
