package dev.cetera.cluster;

import dev.cetera.raft.ConfChange;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/// The initial members, as given by `--initial-cluster`. Immutable.
public final class InitialCluster {
    /// The validated, sorted peer URLs of each member.
    private final SortedMap<String, List<String>> urlsByName;

    private InitialCluster(SortedMap<String, List<String>> urlsByName) {
        this.urlsByName = urlsByName;
    }

    /// Parses `name=url,name=url,…`. A name may appear more than once, in any order.
    ///
    /// @throws BadClusterException if a URL is invalid
    public static InitialCluster parse(String text) throws BadClusterException {
        var rawUrlsByName = new TreeMap<String, List<String>>();
        for (var part : text.split(",", -1)) {
            if (!part.isEmpty()) {
                int equalsIndex = part.indexOf('=');
                var name = equalsIndex < 0 ? part : part.substring(0, equalsIndex);
                var url = equalsIndex < 0 ? "" : part.substring(equalsIndex + 1);
                rawUrlsByName.computeIfAbsent(name, _ -> new ArrayList<>()).add(url);
            }
        }
        var urlsByName = new TreeMap<String, List<String>>();
        for (var entry : rawUrlsByName.entrySet()) {
            try {
                urlsByName.put(entry.getKey(), PeerUrls.parseFlag(entry.getValue()));
            } catch (BadClusterException e) {
                throw new BadClusterException("error setting up initial cluster: " + e.getMessage());
            }
        }
        return new InitialCluster(urlsByName);
    }

    /// Checks that the local member is listed and that no URL appears twice. At bootstrap, etcd runs
    /// [#checkAdvertised] between these two checks. Callers may run it before or after; the order only affects
    /// which error is reported.
    ///
    /// @throws BadClusterException with etcd's message
    public void check(String localName) throws BadClusterException {
        if (!urlsByName.containsKey(localName)) {
            throw new BadClusterException(
                    "couldn't find local name \"" + localName + "\" in the initial cluster configuration");
        }
        var seenUrls = new HashSet<String>();
        for (var urls : urlsByName.values()) {
            for (var url : urls) {
                if (!seenUrls.add(url)) {
                    throw new BadClusterException("initial cluster " + this + " has duplicate url");
                }
            }
        }
    }

    /// Checks that the local member's advertised peer URLs match its URLs in the initial cluster.
    ///
    /// @param advertised validated as by [PeerUrls#parseFlag]
    /// @throws BadClusterException with etcd's message if they differ
    public void checkAdvertised(String localName, List<String> advertised, UrlResolver resolver)
            throws BadClusterException {
        var expected = urls(localName);
        var actual = advertised.stream().sorted().toList();
        var difference = difference(actual, expected, resolver);
        if (difference.isEmpty()) {
            return;
        }
        var missing = expected.stream()
                .filter(url -> !actual.contains(url))
                .map(url -> localName + "=" + url)
                .toList();
        var flagValue = String.join(",", actual);
        if (!missing.isEmpty()) {
            throw new BadClusterException("--initial-cluster has " + String.join(",", missing)
                    + " but missing from --initial-advertise-peer-urls=" + flagValue + " (" + difference + ")");
        }
        var namedUrls = String.join(
                ",", actual.stream().map(url -> localName + "=" + url).toList());
        var extra = actual.stream().filter(url -> !expected.contains(url)).toList();
        throw new BadClusterException(
                extra.isEmpty()
                        ? "failed to resolve " + flagValue + " to match --initial-cluster=" + namedUrls + " ("
                                + difference + ")"
                        : "--initial-advertise-peer-urls has " + String.join(",", extra)
                                + " but missing from --initial-cluster=" + namedUrls);
    }

    /// Compares two sorted lists of URLs, and resolves them if they differ. Returns etcd's description of the
    /// difference, or an empty string if they are equal.
    public static String difference(List<String> a, List<String> b, UrlResolver resolver) {
        if (a.size() != b.size()) {
            return "len(" + quoted(a) + ") != len(" + quoted(b) + ")";
        }
        if (canonical(a).equals(canonical(b))) {
            return "";
        }
        var resolvedA = a.stream().map(resolver::resolve).toList();
        var resolvedB = b.stream().map(resolver::resolve).toList();
        var firstA = sorted(resolvedA, List::getFirst);
        var firstB = sorted(resolvedB, List::getFirst);
        if (canonical(firstA).equals(canonical(firstB))
                || canonical(sorted(resolvedA, List::getLast)).equals(canonical(sorted(resolvedB, List::getLast)))) {
            return "";
        }
        int i = 0;
        while (PeerUrls.canonical(firstA.get(i)).equals(PeerUrls.canonical(firstB.get(i)))) {
            i++;
        }
        return "\"%s\"(resolved from \"%s\") != \"%s\"(resolved from \"%s\")"
                .formatted(firstA.get(i), a.get(i), firstB.get(i), b.get(i));
    }

    private static List<String> sorted(List<List<String>> resolved, Function<List<String>, String> family) {
        return resolved.stream().map(family).sorted().toList();
    }

    private static List<String> canonical(List<String> urls) {
        return urls.stream().map(PeerUrls::canonical).sorted().toList();
    }

    private static String quoted(List<String> urls) {
        return urls.isEmpty() ? "[]" : "[\"" + String.join("\" \"", urls) + "\"]";
    }

    /// Computes the IDs of the initial members and of the cluster.
    ///
    /// @param token `--initial-cluster-token`, or the whole discovery URL
    /// @throws BadClusterException if two members would have the same ID, or one would have ID 0
    public Resolved bootstrap(String token) throws BadClusterException {
        var members = new TreeMap<Long, Member>(Long::compareUnsigned);
        for (var entry : urlsByName.entrySet()) {
            var id = MemberId.ofInitialMember(entry.getValue(), token);
            var member = Member.of(id, entry.getValue(), entry.getKey());
            if (id == 0) {
                throw new BadClusterException("cannot use 0 as member id");
            }
            if (members.put(id, member) != null) {
                throw new BadClusterException("member exists with identical ID " + MemberId.text(id));
            }
        }
        return new Resolved(MemberId.clusterId(members.keySet()), List.copyOf(members.values()));
    }

    /// Returns the sorted URLs of a member, or an empty list if the name is unknown.
    public List<String> urls(String name) {
        return urlsByName.getOrDefault(name, List.of());
    }

    /// Returns the member names, sorted.
    public List<String> names() {
        return List.copyOf(urlsByName.keySet());
    }

    /// Returns the sorted `name=url` pairs in the flag's syntax, as shown in the server log.
    @Override
    public String toString() {
        var pairs = new ArrayList<String>();
        urlsByName.forEach((name, urls) -> urls.forEach(url -> pairs.add(name + "=" + url)));
        pairs.sort(null);
        return String.join(",", pairs);
    }

    /// The initial membership, identical on all bootstrapping members.
    ///
    /// @param members in ascending order of unsigned ID
    public record Resolved(long clusterId, List<Member> members) {
        public Resolved {
            members = List.copyOf(members);
        }

        /// Returns the conf changes that start every initial member's log: at term 1, from index 1, all committed.
        public List<ConfChange> confChanges() {
            return members.stream().map(member -> Members.add(0, member)).toList();
        }
    }
}
