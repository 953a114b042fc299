package dev.cetera.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.cetera.config.Config;
import dev.cetera.testkit.Seeds;
import dev.cetera.tls.RemoteChain.Role;
import dev.cetera.x509.Pem;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Which chains a CRL file revokes, in real handshakes of both directions and among open connections.
class CrlsTest {
    private enum Effect {
        CALLER_REFUSED,
        SERVER_REFUSED,
        CLOSED
    }

    private static final Set<Effect> REVOKED = EnumSet.allOf(Effect.class);
    private static final Set<Effect> REFUSED = EnumSet.of(Effect.CALLER_REFUSED, Effect.SERVER_REFUSED);

    @TempDir
    Path directory;

    private final TestNode root = TestNode.root("root", 1);
    private final TestNode sub = root.ca("sub", 1000);
    private final TestNode bob = sub.leaf("bob", 1000);
    private final TestNode alice = sub.leaf("alice", 1001);
    private final Map<Effect, String> messages = new EnumMap<>(Effect.class);

    @Test
    void aLeafIsRevokedWithoutTheCaThatHasItsSerial() throws IOException {
        assertThat(effects(List.of(bob, sub), List.of(root), sub.crl(bob))).isEqualTo(REVOKED);
        assertThat(messages.values()).containsOnly("transport: certificate serial 03e8 revoked");
        assertThat(effects(List.of(alice, sub), List.of(root), sub.crl(bob))).isEmpty();
    }

    @Test
    void aRevokedCaOfTheCaFileRevokesAllBelowIt() throws IOException {
        var lower = sub.ca("lower", 7);
        var leaf = lower.leaf("carol", 8);

        assertThat(effects(List.of(bob), List.of(sub, root), root.crl(sub))).isEqualTo(REVOKED);
        assertThat(effects(List.of(bob), List.of(sub), root.crl(sub))).isEqualTo(REVOKED);
        assertThat(effects(List.of(leaf), List.of(lower, sub, root), root.crl(sub)))
                .isEqualTo(REVOKED);
    }

    @Test
    void aListOfAnUnknownCaRefusesOnlyCallersThatSendItsSerials() throws IOException {
        var unknown = TestNode.root("unknown", 1);

        assertThat(effects(List.of(alice, sub), List.of(root), unknown.crl(sub)))
                .containsExactly(Effect.CALLER_REFUSED);
        assertThat(messages.get(Effect.CALLER_REFUSED)).contains("03e8 revoked", "CN=unknown", "add its CA");
        assertThat(effects(List.of(alice), List.of(sub, root), unknown.crl(sub)))
                .isEmpty();
        assertThat(effects(List.of(alice, sub), List.of(root, unknown), unknown.crl(sub)))
                .isEmpty();
    }

    @Test
    void aCallerCannotMakeTheCaOfAListKnownBySendingIt() throws IOException {
        var unknown = TestNode.root("unknown", 1);

        assertThat(effects(List.of(alice, sub, unknown), List.of(root), unknown.crl(alice)))
                .containsExactly(Effect.CALLER_REFUSED);
    }

    @Test
    void aListOfAnotherKeyWithTheSameNameClosesNothingAndYieldsToTheCasOwn() throws IOException {
        var former = root.ca("sub", 999);
        var cas = List.of(root, former);

        assertThat(effects(List.of(alice, sub), cas, former.crl(alice))).isEqualTo(REFUSED);
        assertThat(messages.get(Effect.SERVER_REFUSED)).contains("another key", "add a new CRL");
        assertThat(effects(List.of(alice, sub), cas, former.crl(alice), sub.crl()))
                .isEmpty();
    }

    @Test
    void theLastListOfARetiredKeyCancelsNoLaterRevocation() throws IOException {
        var newKey = root.ca("sub", 2000);
        var last = sub.crl(List.of(), -9, 5, false);

        assertThat(effects(List.of(alice, sub), List.of(root, newKey), newKey.crl(alice), last))
                .isEqualTo(REFUSED);
    }

    @Test
    void aListWithTheCasSignatureIsItsOwnUnderAnyName() throws IOException {
        var list = sub.renamed("sub as Go spells it").crl(bob);

        assertThat(effects(List.of(bob, sub), List.of(root), list)).isEqualTo(REVOKED);
        assertThat(effects(List.of(alice, sub), List.of(root), list)).isEmpty();
    }

    @Test
    void anIndirectListRevokesTheCertificatesOfTheIssuersThatItNames() throws IOException {
        var list = root.crl(List.of(bob), -5, 5, true);

        assertThat(effects(List.of(bob, sub), List.of(root), list)).isEqualTo(REVOKED);
        assertThat(effects(List.of(alice, sub), List.of(root), list)).isEmpty();
    }

    @Test
    void aCaThatWasCertifiedAgainSurvivesTheRevocationOfItsOldCertificate() throws IOException {
        var renewed = root.recertify(sub, 2000);

        assertThat(effects(List.of(alice), List.of(sub, renewed, root), root.crl(sub)))
                .isEmpty();
        assertThat(effects(List.of(alice, renewed), List.of(sub, root), root.crl(sub)))
                .isEmpty();
        assertThat(effects(List.of(alice, sub), List.of(renewed, root), root.crl(sub)))
                .isEqualTo(REFUSED);
        assertThat(effects(List.of(alice), List.of(sub, renewed, root), root.crl(sub, renewed)))
                .isEqualTo(REVOKED);
    }

    @Test
    void anUntrustedPathSavesNoRevokedCa() throws IOException {
        var own = TestNode.root("own", 1);

        assertThat(effects(List.of(alice, own.recertify(sub, 5), own), List.of(sub, root), root.crl(sub)))
                .isEqualTo(REVOKED);
    }

    @Test
    void aRootIsNotRevokedWithTheLeafThatHasItsSerial() throws IOException {
        var first = root.leaf("first", 1);

        assertThat(effects(List.of(first), List.of(root), root.crl(first))).isEqualTo(REVOKED);
        assertThat(effects(List.of(alice, sub), List.of(root), root.crl(first))).isEmpty();
        assertThat(effects(List.of(alice, sub, root), List.of(root), root.crl(first)))
                .as("etcd refuses a caller that sends it")
                .isEqualTo(REFUSED);
        assertThat(messages.get(Effect.CALLER_REFUSED)).contains("CN=root", "remove it");
    }

    @Test
    void aMissingOrExpiredListRefusesNoOneAndAnExpiredOneStillRevokes() {
        Seeds.forEach(12, seed -> {
            var random = new Random(seed * 7919);
            var hierarchy = new Hierarchy(random, false);
            var published = hierarchy.cas.stream()
                    .filter(ca -> ca.parent() == null || random.nextBoolean())
                    .toList();
            var lists = published.stream()
                    .map(ca -> hierarchy.crl(ca, random.nextBoolean() ? 5 : -1))
                    .toArray(Pem[]::new);
            for (var leaf : hierarchy.leaves) {
                var sent = hierarchy.sent(leaf);
                boolean isRevoked = leaf.path().stream()
                        .anyMatch(node -> hierarchy.revoked.contains(node) && published.contains(node.parent()));
                assertThat(effects(sent, hierarchy.trusted, lists))
                        .as("%s with %s revoked", sent, hierarchy.revoked)
                        .isEqualTo(isRevoked ? REVOKED : hierarchy.byUnknownCas(sent, published));
            }
        });
    }

    @Test
    @Tag("interop")
    void generatedHierarchiesAreRevokedAsByOpenSsl() {
        var verdicts = new ArrayList<Boolean>();
        Seeds.forEach(60, seed -> {
            var hierarchy = new Hierarchy(new Random(seed * 7919), true);
            var lists = hierarchy.cas.stream().map(ca -> hierarchy.crl(ca, 5)).toArray(Pem[]::new);
            for (var leaf : hierarchy.leaves) {
                var sent = hierarchy.sent(leaf);
                var effects = effects(sent, hierarchy.trusted, lists);
                boolean isRevoked = isRevokedByOpenSsl();
                verdicts.add(isRevoked);
                assertThat(effects)
                        .as("%s with %s revoked", sent, hierarchy.revoked)
                        .isEqualTo(isRevoked ? REVOKED : hierarchy.byUnknownCas(sent, hierarchy.cas));
            }
        });
        assertThat(verdicts).contains(true, false);
    }

    /// Verifies the files of the last call of [#effects].
    private boolean isRevokedByOpenSsl() throws IOException {
        var command = "openssl verify -crl_check_all -no-CApath -no-CAstore -CAfile ca.pem -CRLfile crl.pem"
                + " -untrusted sent.pem sent.pem";
        var process = new ProcessBuilder(command.split(" ", -1))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        var output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(output).containsAnyOf("sent.pem: OK", "certificate revoked");
        return output.contains("certificate revoked");
    }

    /// Up to two trees, in which each CA counts its serial numbers from the same start.
    private static final class Hierarchy {
        final List<TestNode> cas = new ArrayList<>();
        final List<TestNode> leaves = new ArrayList<>();
        final List<TestNode> trusted = new ArrayList<>();
        final List<TestNode> revoked = new ArrayList<>();
        private final Random random;

        /// @param hasNamesakes whether the CAs of one depth may share a name
        Hierarchy(Random random, boolean hasNamesakes) {
            this.random = random;
            for (int i = random.nextInt(2); i < 2; i++) {
                cas.add(TestNode.root("root" + (hasNamesakes ? random.nextInt(2) : i), 1));
            }
            trusted.addAll(cas);
            for (int i = 0; i < 9; i++) {
                var parent = cas.get(random.nextInt(cas.size()));
                int serial =
                        (parent.parent() == null ? 2 : 1) + children(parent).size();
                TestNode node;
                if (i < 3 || (i < 6 && random.nextBoolean())) {
                    node = parent.ca(
                            "ca" + parent.path().size() + "-" + (hasNamesakes ? random.nextInt(2) : i), serial);
                    cas.add(node);
                    if (trusted.contains(parent) && random.nextBoolean()) {
                        trusted.add(node);
                    }
                } else {
                    node = parent.leaf("leaf" + i, serial);
                    leaves.add(node);
                }
                if (random.nextInt(4) == 0) {
                    revoked.add(node);
                }
            }
            Collections.shuffle(trusted, random);
            Collections.shuffle(cas, random);
        }

        private List<TestNode> children(TestNode ca) {
            return Stream.concat(cas.stream(), leaves.stream())
                    .filter(node -> ca.equals(node.parent()))
                    .toList();
        }

        Pem crl(TestNode ca, int lastDay) {
            return ca.crl(children(ca).stream().filter(revoked::contains).toList(), -5, lastDay, false);
        }

        /// Returns the CAs that the CA file lacks, and sometimes further ones.
        List<TestNode> sent(TestNode leaf) {
            var path = leaf.path();
            int needed =
                    (int) path.stream().filter(node -> !trusted.contains(node)).count();
            return path.subList(0, random.nextInt(needed, path.size() + 1));
        }

        /// Returns the effect that remains from etcd's rule, for which OpenSSL has no equivalent.
        Set<Effect> byUnknownCas(List<TestNode> sent, List<TestNode> published) {
            var known = Stream.concat(trusted.stream(), sent.stream())
                    .map(node -> node.x509().getSubjectX500Principal())
                    .toList();
            boolean matches = revoked.stream()
                    .filter(node -> published.contains(node.parent())
                            && !known.contains(node.x509().getIssuerX500Principal()))
                    .anyMatch(node -> sent.stream()
                            .anyMatch(other -> other.x509()
                                    .getSerialNumber()
                                    .equals(node.x509().getSerialNumber())));
            return matches ? EnumSet.of(Effect.CALLER_REFUSED) : Set.of();
        }
    }

    /// Lets the holder of a chain call a member and be dialed by it.
    private Set<Effect> effects(List<TestNode> sent, List<TestNode> trusted, Pem... lists) throws IOException {
        var caFile = TestNode.write(directory.resolve("ca.pem"), trusted).toString();
        var crl = Files.writeString(
                        directory.resolve("crl.pem"),
                        Stream.of(lists).map(Pem::text).collect(joining()))
                .toString();
        var member = TestNode.root("member", 1).leaf("member", 2);
        var memberCa = TestNode.write(directory.resolve("member-ca.pem"), member.path());
        var own = settings("own", member.path(), caFile, crl, true);
        var other = settings("sent", sent, memberCa.toString(), "", false);

        messages.clear();
        var listener = ServerTls.open(own, TlsPolicy.DEFAULT, ServerTls.Rules.NONE);
        record(
                Effect.CALLER_REFUSED,
                connect(ClientTls.open(other, TlsPolicy.DEFAULT, AllowedNames.ANY, ""), listener));
        var dialer = ClientTls.openForPeers(own, TlsPolicy.DEFAULT, AllowedNames.ANY, "");
        record(Effect.SERVER_REFUSED, connect(dialer, ServerTls.open(other, TlsPolicy.DEFAULT, ServerTls.Rules.NONE)));

        var effects = EnumSet.noneOf(Effect.class);
        effects.addAll(messages.keySet());
        var trust = CaTrustManager.of(List.of(caFile), AllowedNames.ANY, true);
        var certificates = sent.stream().map(TestNode::x509).toList();
        boolean isClosed = isClosed(trust.chain(Role.CALLER, certificates), crl);
        assertThat(isClosed(trust.chain(Role.SERVER, certificates), crl)).isEqualTo(isClosed);
        if (isClosed) {
            effects.add(Effect.CLOSED);
        }
        return effects;
    }

    private Config.Tls settings(String name, List<TestNode> chain, String caFile, String crl, boolean demand)
            throws IOException {
        var certificate = TestNode.write(directory.resolve(name + ".pem"), chain);
        var key = chain.getFirst().writeKey(directory.resolve(name + ".key"));
        return new Config.Tls(certificate.toString(), key.toString(), "", caFile, crl, demand, false);
    }

    private void record(Effect effect, @Nullable Throwable refusal) {
        if (refusal != null) {
            assertThat(refusal).hasMessageContaining(" revoked");
            messages.put(effect, String.valueOf(refusal.getMessage()));
        }
    }

    /// Returns the refusal of either side, or null.
    private static @Nullable Throwable connect(ClientTls client, ServerTls server) throws IOException {
        var allocator = UnpooledByteBufAllocator.DEFAULT;
        var serverEngine = server.newHandler(allocator, ServerTls.Protocols.HTTP_1, Runnable::run, 1000)
                .engine();
        var clientEngine = client.newHandler(allocator, Runnable::run, "127.0.0.1", 2380, 1000)
                .engine();
        Handshakes.run(clientEngine, serverEngine, ByteBuffer.allocate(1 << 16));
        return catchThrowable(() -> {
            Handshakes.admit(
                    server, serverEngine.getSession(), new InetSocketAddress(InetAddress.getLoopbackAddress(), 1));
            client.monitor(clientEngine.getSession(), FakeConnection::new).run();
        });
    }

    private static boolean isClosed(RemoteChain chain, String crl) throws IOException {
        var monitor = new RevocationMonitor(CrlFile.open(crl)::listsOrNone, _ -> {});
        var connection = new FakeConnection();
        var _ = monitor.add(chain, null, connection);
        for (int i = 0; i <= RevocationMonitor.GRACE_POLLS; i++) {
            var _ = monitor.poll();
        }
        assertThat(connection.replacements > 0).isEqualTo(connection.isAborted);
        return connection.isAborted;
    }
}
