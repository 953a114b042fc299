package dev.cetera.lab.interop.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECKey;
import java.security.interfaces.EdECKey;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.DERPrintableString;
import org.bouncycastle.asn1.DERUTF8String;
import org.bouncycastle.asn1.misc.MiscObjectIdentifiers;
import org.bouncycastle.asn1.misc.NetscapeCertType;
import org.bouncycastle.asn1.x500.RDN;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.CRLDistPoint;
import org.bouncycastle.asn1.x509.CertificatePolicies;
import org.bouncycastle.asn1.x509.DistributionPoint;
import org.bouncycastle.asn1.x509.DistributionPointName;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.asn1.x509.PolicyConstraints;
import org.bouncycastle.asn1.x509.PolicyInformation;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v1CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/// Generates certificate chains with random flaws and limits. The seed determines all but the keys. Confined to the
/// test's thread.
final class ChainGenerator {
    /// @param host the dialed host; empty if the chain is a client's
    record Chain(List<X509Certificate> roots, List<X509Certificate> presented, String host) {}

    private record Entity(X500Name name, KeyPair keys) {}

    private static final BouncyCastleProvider BOUNCY_CASTLE = new BouncyCastleProvider();

    private static final List<String> DNS_NAMES = words("""
            a.team.test A.Team.Test team.test b.a.team.test myteam.test a.other.test *.team.test *.test a*.team.test
            etcd_1.team.test a.team.test. localhost * 10.0.0.1""");
    private static final List<String> ADDRESSES = words("10.0.0.1 10.1.0.1 127.0.0.1 ::1 2001:db8::1");
    private static final List<String> EMAILS = words("ann@team.test Ann@team.test ann@TEAM.test bob@a.team.test ann");
    private static final List<String> URIS = words("""
            spiffe://team.test/app https://u@A.team.test:1/p spiffe://other.test urn:team:app https://10.0.0.1/""");
    private static final List<String> HOSTS = words("""
            a.team.test A.TEAM.test. ab.team.test b.a.team.test team.test etcd_1.team.test localhost 10.0.0.1 [::1]""");
    private static final List<String> DOMAINS =
            List.of("team.test", ".team.test", "A.team.test", "test", "other.test", "");
    private static final List<String> NETWORKS = words("10.0.0.0/16 10.0.0.0/8 127.0.0.1/32 0.0.0.0/0 2001:db8::/32");

    private final List<KeyPair> rsaKeys = new ArrayList<>();
    private final List<KeyPair> otherKeys = new ArrayList<>();
    private Random random = new Random(0);
    private boolean withPolicies;

    ChainGenerator() throws GeneralSecurityException {
        // The smallest size that Go accepts, and the fastest signatures.
        var rsa = KeyPairGenerator.getInstance("RSA");
        rsa.initialize(1024);
        for (int i = 0; i < 12; i++) {
            rsaKeys.add(rsa.generateKeyPair());
        }
        for (var algorithm : List.of("EC", "Ed25519", "Ed448")) {
            otherKeys.add(KeyPairGenerator.getInstance(algorithm).generateKeyPair());
        }
    }

    private static List<String> words(String text) {
        return List.of(text.split("\\s+"));
    }

    Chain generate(long seed) throws IOException, GeneralSecurityException, OperatorCreationException {
        random = new Random(new SplittableRandom(seed).nextLong());
        withPolicies = oneIn(8);
        var roots = new ArrayList<X509Certificate>();
        var presented = new ArrayList<X509Certificate>();
        var issuer = entity("root");
        roots.add(issue(issuer, issuer, true));
        if (oneIn(5)) {
            roots.add(issue(issuer, issuer, true)); // renewed
        }
        if (oneIn(8)) {
            var sameNameRoot = entity("root");
            roots.add(issue(sameNameRoot, sameNameRoot, true));
        }
        if (oneIn(5)) {
            presented.add(oneIn(6) ? roots.removeFirst() : roots.getFirst());
        }
        for (int depth = random.nextInt(4); depth > 1 || (depth == 1 && oneIn(2)); depth--) {
            var ca = entity(oneIn(10) ? "root" : "ca" + depth);
            for (int copies = oneIn(20) ? 0 : oneIn(5) ? 2 : 1; copies > 0; copies--) {
                (oneIn(10) ? roots : presented).add(issue(ca, issuer, true));
            }
            if (oneIn(10)) {
                presented.add(issue(issuer, ca, true)); // cross-signed, which makes a cycle
            }
            issuer = ca;
        }
        var leaf = issue(entity(oneIn(2) ? "leaf" : "a.team.test"), issuer, false);
        if (oneIn(20)) {
            roots.add(leaf);
        }
        Collections.shuffle(roots, random);
        Collections.shuffle(presented, random);
        presented.addFirst(leaf);
        return new Chain(roots, presented, oneIn(2) ? "" : host(leaf));
    }

    private String host(X509Certificate leaf) throws IOException {
        var extension = leaf.getExtensionValue(Extension.subjectAlternativeName.getId());
        if (extension == null) {
            return oneIn(2) ? "a.team.test" : pick(HOSTS);
        }
        var name = pick(List.of(GeneralNames.getInstance(JcaX509ExtensionUtils.parseExtensionValue(extension))
                .getNames()));
        if (name.getTagNo() == GeneralName.iPAddress && !oneIn(4)) {
            return InetAddress.getByAddress(
                            ASN1OctetString.getInstance(name.getName()).getOctets())
                    .getHostAddress();
        }
        return name.getTagNo() == GeneralName.dNSName && !oneIn(4)
                ? name.getName().toString().replace("*", pick(List.of("x", "x", "x_y", "x.y", "-x", "*")))
                : pick(HOSTS);
    }

    private Entity entity(String commonName) {
        return new Entity(name(new DERUTF8String(commonName)), pick(oneIn(25) ? otherKeys : rsaKeys));
    }

    private static X500Name name(ASN1Encodable commonName) {
        return new X500Name(new RDN[] {new RDN(BCStyle.CN, commonName)});
    }

    private X509Certificate issue(Entity subject, Entity issuer, boolean isCa)
            throws IOException, GeneralSecurityException, OperatorCreationException {
        var start = Instant.now().plus(Duration.ofDays(oneIn(40) ? -9 : oneIn(60) ? 1 : -1));
        var notBefore = Date.from(start);
        var notAfter = Date.from(start.plus(Duration.ofDays(2)));
        var serial = BigInteger.valueOf(1 + random.nextInt(1000));
        // The same name in another string type is another name to Go.
        var issuerName = oneIn(60)
                ? name(new DERPrintableString(
                        issuer.name().getRDNs()[0].getFirst().getValue().toString()))
                : issuer.name();
        var signer = signer(oneIn(60) ? pick(rsaKeys) : issuer.keys());
        var key = subject.keys().getPublic();
        X509CertificateHolder holder;
        if (oneIn(25)) {
            holder = new JcaX509v1CertificateBuilder(issuerName, serial, notBefore, notAfter, subject.name(), key)
                    .build(signer);
        } else {
            var builder = new JcaX509v3CertificateBuilder(issuerName, serial, notBefore, notAfter, subject.name(), key);
            addUsages(builder, isCa);
            addNamesAndPolicies(builder, isCa);
            addUnusedExtensions(builder, issuerName);
            holder = builder.build(signer);
        }
        return (X509Certificate) CertificateFactory.getInstance("X.509")
                .generateCertificate(new ByteArrayInputStream(holder.getEncoded()));
    }

    private ContentSigner signer(KeyPair keys) throws OperatorCreationException {
        var digest = oneIn(12) ? pick(words("SHA1 SHA224 SHA384 SHA512")) : "SHA256";
        var builder = switch (keys.getPrivate()) {
            case EdECKey edwards ->
                new JcaContentSignerBuilder(edwards.getParams().getName());
            case ECKey _ -> new JcaContentSignerBuilder(digest + "withECDSA");
            default ->
                oneIn(20) && !digest.equals("SHA512")
                        ? new JcaContentSignerBuilder(digest + "withRSAandMGF1").setProvider(BOUNCY_CASTLE)
                        : new JcaContentSignerBuilder(digest + "withRSA");
        };
        return builder.build(keys.getPrivate());
    }

    private void addUsages(X509v3CertificateBuilder builder, boolean isCa) throws IOException {
        if (isCa ? !oneIn(40) : oneIn(2)) {
            var basicConstraints = isCa && oneIn(4)
                    ? new BasicConstraints(random.nextInt(3))
                    : new BasicConstraints(isCa != oneIn(40));
            builder.addExtension(Extension.basicConstraints, oneIn(2), basicConstraints);
        }
        if (oneIn(2)) {
            int usage = isCa && !oneIn(20)
                    ? KeyUsage.keyCertSign | KeyUsage.cRLSign
                    : pick(List.of(KeyUsage.digitalSignature, KeyUsage.keyEncipherment, KeyUsage.cRLSign));
            builder.addExtension(Extension.keyUsage, oneIn(2), new KeyUsage(usage));
        }
        if (oneIn(isCa ? 8 : 2)) {
            var purposes = new KeyPurposeId[1 + random.nextInt(3)];
            Arrays.setAll(
                    purposes,
                    _ -> oneIn(4)
                            ? pick(List.of(
                                    KeyPurposeId.anyExtendedKeyUsage,
                                    KeyPurposeId.id_kp_codeSigning,
                                    KeyPurposeId.id_kp_nsSGC))
                            : pick(List.of(KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth)));
            builder.addExtension(Extension.extendedKeyUsage, oneIn(4), new ExtendedKeyUsage(purposes));
        }
    }

    /// A chain has policies or name constraints. With both, the JDK's stricter name constraints can apply.
    private void addNamesAndPolicies(X509v3CertificateBuilder builder, boolean isCa) throws IOException {
        if (isCa == oneIn(10)) {
            var names = new GeneralName[1 + random.nextInt(2)];
            Arrays.setAll(names, _ -> alternativeName());
            builder.addExtension(Extension.subjectAlternativeName, oneIn(8), new GeneralNames(names));
        }
        if (withPolicies) {
            if (!oneIn(5)) {
                var policy = new ASN1ObjectIdentifier(pick(words("1.2.3.1 1.2.3.1 1.2.3.2 2.5.29.32.0")));
                builder.addExtension(
                        Extension.certificatePolicies,
                        oneIn(4),
                        new CertificatePolicies(new PolicyInformation(policy)));
            }
            if (oneIn(2)) {
                builder.addExtension(
                        Extension.policyConstraints,
                        true,
                        new PolicyConstraints(BigInteger.valueOf(random.nextInt(3)), null));
            }
        } else if (oneIn(isCa ? 4 : 40)) {
            boolean hasPermittedSubtrees = !oneIn(3);
            builder.addExtension(
                    Extension.nameConstraints,
                    oneIn(2),
                    new NameConstraints(
                            hasPermittedSubtrees ? subtrees() : null,
                            !hasPermittedSubtrees || oneIn(3) ? subtrees() : null));
        }
    }

    private GeneralName alternativeName() {
        return switch (random.nextInt(12)) {
            case 0 -> new GeneralName(GeneralName.rfc822Name, pick(EMAILS));
            case 1 -> new GeneralName(GeneralName.uniformResourceIdentifier, pick(URIS));
            case 2 -> new GeneralName(new X500Name("CN=directory"));
            case 3, 4, 5 -> new GeneralName(GeneralName.iPAddress, pick(ADDRESSES));
            default -> new GeneralName(GeneralName.dNSName, pick(DNS_NAMES));
        };
    }

    private GeneralSubtree[] subtrees() {
        var subtrees = new GeneralSubtree[1 + random.nextInt(3)];
        Arrays.setAll(
                subtrees,
                _ -> new GeneralSubtree(
                        switch (random.nextInt(14)) {
                            case 0, 1 ->
                                new GeneralName(
                                        GeneralName.rfc822Name,
                                        oneIn(2) ? "ann@team.test" : pick(DOMAINS.subList(0, 5)));
                            case 2, 3 ->
                                new GeneralName(GeneralName.uniformResourceIdentifier, pick(DOMAINS.subList(0, 5)));
                            case 4 -> new GeneralName(new X500Name("O=team"));
                            case 5, 6, 7 -> new GeneralName(GeneralName.iPAddress, pick(NETWORKS));
                            default -> new GeneralName(GeneralName.dNSName, pick(DOMAINS));
                        }));
        return subtrees;
    }

    /// Adds extensions whose values Go does not act on. The identifiers never match the issuer's.
    private void addUnusedExtensions(X509v3CertificateBuilder builder, X500Name issuer) throws IOException {
        var identifier = new byte[8];
        random.nextBytes(identifier);
        if (oneIn(2)) {
            builder.addExtension(Extension.subjectKeyIdentifier, false, new SubjectKeyIdentifier(identifier));
        }
        if (oneIn(2)) {
            var names = new GeneralNames(new GeneralName(issuer));
            builder.addExtension(
                    Extension.authorityKeyIdentifier,
                    false,
                    new AuthorityKeyIdentifier(identifier, names, BigInteger.TEN));
        }
        if (oneIn(10)) {
            var type = new NetscapeCertType(pick(List.of(NetscapeCertType.sslServer, NetscapeCertType.sslClient)));
            builder.addExtension(MiscObjectIdentifiers.netscapeCertType, oneIn(8), type);
        }
        if (oneIn(20)) {
            builder.addExtension(new ASN1ObjectIdentifier("1.2.3.4"), oneIn(4), DERNull.INSTANCE);
        }
        if (oneIn(20)) {
            var url = new GeneralNames(new GeneralName(GeneralName.uniformResourceIdentifier, "http://crl.invalid/"));
            var points = new DistributionPoint[] {new DistributionPoint(new DistributionPointName(url), null, null)};
            builder.addExtension(Extension.cRLDistributionPoints, oneIn(2), new CRLDistPoint(points));
        }
    }

    private boolean oneIn(int n) {
        return random.nextInt(n) == 0;
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
