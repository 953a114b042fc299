package dev.cetera.x509;

import com.google.common.base.Ascii;
import com.google.common.net.InetAddresses;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Matches a host against the names in a certificate. Unlike the JDK, Go allows underscores in names, and a wildcard
/// only as the whole first label. Stateless.
public final class SubjectNames {
    static final String EXTENSION = "2.5.29.17";

    private static final byte[] COMMON_NAME = {0x55, 4, 3};
    private static final Pattern LABEL = Pattern.compile("[a-z0-9_][a-z0-9_-]*");

    private SubjectNames() {}

    /// Whether a subject alternative name covers `host`, which is a DNS name or an IP address.
    public static boolean covers(X509Certificate certificate, String host) {
        try {
            verify(certificate, host);
            return true;
        } catch (VerificationException e) {
            return false;
        }
    }

    static void verify(X509Certificate certificate, String host) throws VerificationException {
        var address = parseIpLiteral(host);
        var candidates = new ArrayList<String>();
        for (var name : of(certificate)) {
            if (name.tag == (address == null ? Der.DNS_NAME : Der.IP_ADDRESS)) {
                if (address == null ? matches(name.text(), host) : address.equals(address(name))) {
                    return;
                }
                candidates.add(display(name));
            }
        }
        if (!candidates.isEmpty()) {
            throw new VerificationException(
                    "x509: certificate is valid for " + String.join(", ", candidates) + ", not " + host);
        }
        throw new VerificationException(
                address == null
                        ? "x509: certificate is not valid for any names, but wanted to match " + host
                        : "x509: cannot validate certificate for " + host + " because it doesn't contain any IP SANs");
    }

    /// Whether the certificate has no alternative names, and its common name matches the DNS name `host`.
    static boolean onlyCommonNameCovers(X509Certificate certificate, String host) throws VerificationException {
        if (certificate.getExtensionValue(EXTENSION) != null || parseIpLiteral(host) != null) {
            return false;
        }
        var commonName = "";
        for (var rdn :
                Der.parse(certificate.getSubjectX500Principal().getEncoded()).children()) {
            for (var attribute : rdn.children()) {
                if (Arrays.equals(attribute.first().content, COMMON_NAME)) {
                    commonName = attribute.children().get(1).text();
                }
            }
        }
        return matches(commonName, host);
    }

    /// Returns the alternative names of the kinds that Go interprets.
    static List<Der> of(X509Certificate certificate) throws VerificationException {
        return Der.extension(certificate, EXTENSION).stream()
                .filter(name -> Der.NAME_TAGS.contains(name.tag))
                .toList();
    }

    static String display(Der name) throws VerificationException {
        return name.tag == Der.IP_ADDRESS ? InetAddresses.toAddrString(address(name)) : name.text();
    }

    /// Parses an IP address, which may have brackets and a zone. Returns null for anything else.
    static @Nullable InetAddress parseIpLiteral(String host) {
        var unbracketed = host.startsWith("[") && host.endsWith("]") ? host.substring(1, host.length() - 1) : host;
        int zone = unbracketed.indexOf('%');
        var address = zone < 0 ? unbracketed : unbracketed.substring(0, zone);
        return InetAddresses.isInetAddress(address) ? InetAddresses.forString(address) : null;
    }

    private static InetAddress address(Der name) throws VerificationException {
        try {
            return InetAddress.getByAddress(name.content);
        } catch (UnknownHostException e) {
            throw new VerificationException("x509: cannot parse IP address of length " + name.content.length);
        }
    }

    private static boolean matches(String certificateName, String host) {
        var pattern = Ascii.toLowerCase(certificateName);
        var name = Ascii.toLowerCase(host);
        var relative = name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
        if (!Arrays.stream(relative.split("\\.", -1)).allMatch(LABEL.asMatchPredicate())) {
            return !relative.isEmpty() && pattern.equals(name);
        }
        int dot = relative.indexOf('.');
        return pattern.equals(name)
                || pattern.equals(relative)
                || (dot > 0 && pattern.equals("*" + relative.substring(dot)));
    }
}
