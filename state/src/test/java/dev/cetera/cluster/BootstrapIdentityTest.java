package dev.cetera.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import dev.cetera.raft.ConfChange;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class BootstrapIdentityTest {
    @Test
    void initialMemberAndClusterIdsMatchEtcd() {
        assertThat(MemberId.text(MemberId.ofInitialMember(List.of("http://127.0.0.1:31131"), "tk")))
                .isEqualTo("b502705207e59593");
        assertThat(MemberId.text(MemberId.ofInitialMember(List.of("http://127.0.0.1:31133"), "tk")))
                .isEqualTo("4322a6e98c4b738b");
        assertThat(MemberId.text(MemberId.clusterId(List.of(0xb502705207e59593L, 0x4322a6e98c4b738bL))))
                .isEqualTo("94f2ef6b2431dec9");
        assertThat(MemberId.text(MemberId.ofInitialMember(List.of("http://127.0.0.1:32010"), "etcd-cluster")))
                .isEqualTo("a658211b07521cd");
    }

    @Test
    void addedMemberIdDependsOnTimestamp() {
        assertThat(MemberId.text(MemberId.ofAddedMember(List.of("http://127.0.0.1:32130"), 1795385624)))
                .isEqualTo("8bdb8ec7a809883a");
    }

    @Test
    void memberIdIgnoresPeerUrlOrder() {
        assertThat(MemberId.ofInitialMember(List.of("http://b:1", "http://a:1"), "t"))
                .isEqualTo(MemberId.ofInitialMember(List.of("http://a:1", "http://b:1"), "t"));
    }

    @Test
    void idsAreUnsignedHexWithoutPadding() {
        assertThat(MemberId.parse("ffffffffffffffff")).hasValue(-1);
        assertThat(MemberId.parse("0A")).hasValue(10);
        for (var invalidId : List.of("", "x", "10000000000000000", "-1", "+1", " 1")) {
            assertThat(MemberId.parse(invalidId)).as(invalidId).isEmpty();
        }
        assertThat(MemberId.text(0xce43ac72f18eefeL)).isEqualTo("ce43ac72f18eefe");
    }

    @Test
    void bootstrapOrdersMembersByAscendingId() throws BadClusterException {
        var cluster =
                InitialCluster.parse("m1=http://127.0.0.1:32000,m2=http://127.0.0.1:32010,m3=http://127.0.0.1:32020");
        var resolved = cluster.bootstrap("etcd-cluster");
        assertThat(MemberId.text(resolved.clusterId())).isEqualTo("9ae45c0afb30b22d");
        assertThat(resolved.members().stream().map(Member::name)).containsExactly("m2", "m3", "m1");
        var first = resolved.confChanges().getFirst();
        assertThat(first.id()).isZero();
        assertThat(first.type()).isEqualTo(ConfChange.Type.ADD_NODE);
        assertThat(first.nodeId()).isEqualTo(749147925513576909L);
        assertThat(new String(first.context(), StandardCharsets.UTF_8))
                .isEqualTo("{\"id\":749147925513576909,\"peerURLs\":[\"http://127.0.0.1:32010\"],\"name\":\"m2\"}");
    }

    private static void assertBadUrl(String url, String message) {
        assertThatThrownBy(() -> PeerUrls.parse(List.of("http://a:1", url)))
                .isInstanceOf(BadClusterException.class)
                .hasMessage(message);
    }

    @Test
    void invalidUrlsAreRejectedWithEtcdMessages() {
        assertBadUrl("foo", "URL scheme must be http, https, unix, or unixs: foo");
        assertBadUrl("", "URL scheme must be http, https, unix, or unixs: ");
        assertBadUrl("ftp://a:1", "URL scheme must be http, https, unix, or unixs: ftp://a:1");
        assertBadUrl("http://127.0.0.1", "URL address does not have the form \"host:port\": http://127.0.0.1");
        assertBadUrl("http:a:1", "URL address does not have the form \"host:port\": http:a:1");
        assertBadUrl("http://::1:80", "URL address does not have the form \"host:port\": http://::1:80");
        assertBadUrl("http://10.0.0.5 :2380", "parse http://10.0.0.5 :2380: invalid character \" \" in host name");
        assertBadUrl("http://[a]@b:1", "parse http://[a]@b:1: invalid character \"[\" in host name");
        assertBadUrl("http://a%zz:1", "parse http://a%zz:1: invalid URL escape \"%zz\"");
        assertBadUrl("http://a%41:1", "parse http://a%41:1: invalid URL escape \"%41\"");
        assertBadUrl("http://127.0.0.1:1/path", "URL must not contain a path: http://127.0.0.1:1/path");
        assertBadUrl("http://127.0.0.1:1/", "URL must not contain a path: http://127.0.0.1:1/");
        assertThatThrownBy(() -> PeerUrls.parse(List.of())).hasMessage("no valid URLs given");
    }

    /// A client may send one, and other requests wait for the same thread.
    @Test
    void longInvalidUrlIsRejectedInLinearTime() {
        var brackets = "http://" + "[".repeat(1 << 20);
        assertTimeout(
                Duration.ofSeconds(10),
                () -> assertBadUrl(brackets, "URL address does not have the form \"host:port\": " + brackets));
    }

    @Test
    void urlsAreSortedAndSchemeIsLowercased() throws BadClusterException {
        assertThat(PeerUrls.parse(List.of("http://[fe80::1%25eth0]:1"))).containsExactly("http://[fe80::1%25eth0]:1");
        assertThat(PeerUrls.parse(List.of(" HTTP://b:2 ", "https://[::1]:1", "http://B:2", "unix://m0:0")))
                .containsExactly("http://B:2", "http://b:2", "https://[::1]:1", "unix://m0:0");
        assertThat(PeerUrls.host("https://[::1]:1")).isEqualTo("::1");
        assertThat(PeerUrls.host("http://b:2")).isEqualTo("b");
    }

    @Test
    void initialClusterFlagIsParsedAndValidated() throws BadClusterException {
        var cluster = InitialCluster.parse("b=http://b:1,,a=http://a:2,a=http://a:1,");
        assertThat(cluster).hasToString("a=http://a:1,a=http://a:2,b=http://b:1");
        assertThat(cluster.urls("a")).containsExactly("http://a:1", "http://a:2");
        cluster.check("a");
        assertThatThrownBy(() -> cluster.check("zz"))
                .hasMessage("couldn't find local name \"zz\" in the initial cluster configuration");
        var duplicateUrl = InitialCluster.parse("a=http://a:1,b=http://a:1");
        assertThatThrownBy(() -> duplicateUrl.check("a"))
                .hasMessage("initial cluster a=http://a:1,b=http://a:1 has duplicate url");
        assertThatThrownBy(() -> InitialCluster.parse("http://a:1"))
                .hasMessage("error setting up initial cluster: URL scheme must be http, https, unix, or unixs: ");
        assertThat(InitialCluster.parse("").names()).isEmpty();
    }

    @Test
    void advertisedPeerUrlsMustMatchInitialCluster() throws BadClusterException {
        var cluster = InitialCluster.parse("default=http://localhost:2380");
        var identityResolver = UrlResolver.NONE;
        cluster.checkAdvertised("default", List.of("http://localhost:2380"), identityResolver);
        assertThatThrownBy(
                        () -> cluster.checkAdvertised("default", List.of("http://127.0.0.1:33680"), identityResolver))
                .hasMessage("--initial-cluster has default=http://localhost:2380 but missing from"
                        + " --initial-advertise-peer-urls=http://127.0.0.1:33680"
                        + " (\"http://127.0.0.1:33680\"(resolved from \"http://127.0.0.1:33680\") !="
                        + " \"http://localhost:2380\"(resolved from \"http://localhost:2380\"))");
        assertThatThrownBy(() -> cluster.checkAdvertised(
                        "default", List.of("http://localhost:2380", "http://x:1"), identityResolver))
                .hasMessage("--initial-advertise-peer-urls has http://x:1 but missing from"
                        + " --initial-cluster=default=http://localhost:2380,default=http://x:1");
        UrlResolver resolver = url -> List.of(url.replace("name", "10.0.0.1"));
        InitialCluster.parse("a=http://name:1").checkAdvertised("a", List.of("http://10.0.0.1:1"), resolver);
    }

    @Test
    void spellingsOfOneAddressAreEqualWithoutALookupAndKeepTheirIds() throws BadClusterException {
        UrlResolver failing = url -> {
            throw new AssertionError("looked up " + url);
        };
        var listed =
                List.of("http://[FD00:0:0:0:0:0:0:1]:1", "http://[::ffff:10.0.0.1]:01", "http://[fe80::0:1%25a]:1");
        var cluster = InitialCluster.parse("a=" + String.join(",a=", listed));
        cluster.checkAdvertised(
                "a", List.of("http://[fd00::1]:1", "http://10.0.0.1:1", "http://[fe80::1%25a]:1"), failing);

        assertThat(cluster.bootstrap("t").members().getFirst().peerUrls()).containsExactlyInAnyOrderElementsOf(listed);
        for (var other :
                List.of("http://[fd00::2]:1", "http://[fd00::1]:10", "https://[fd00::1]:1", "http://[fe80::1%25b]:1")) {
            assertThat(PeerUrls.overlap(listed, List.of(other))).as(other).isFalse();
        }
    }

    @Test
    void aNameEqualsItsFirstAddressOfEitherFamily() {
        var addresses = Stream.of("10.0.0.1", "10.0.0.2", "fd00::1")
                .map(InetAddress::ofLiteral)
                .toList();
        UrlResolver resolver = url -> PeerUrls.hasHostName(url) ? PeerUrls.withAddresses(url, addresses) : List.of(url);
        var name = List.of("http://name:1");

        assertThat(InitialCluster.difference(name, List.of("http://10.0.0.1:1"), resolver))
                .isEmpty();
        assertThat(InitialCluster.difference(name, List.of("http://[fd00::1]:1"), resolver))
                .isEmpty();
        assertThat(InitialCluster.difference(name, List.of("http://10.0.0.2:1"), resolver))
                .isNotEmpty();
    }

    @Test
    void onlyFlagsMayHaveTheUrlOfASocketPath() throws BadClusterException {
        assertThat(InitialCluster.parse("a=UNIX:///run/a").urls("a")).containsExactly("unix:///run/a");
        assertBadUrl("unix:///run/a", "URL address does not have the form \"host:port\": unix:///run/a");
    }
}
