package dev.cetera.x509;

import com.google.common.base.Ascii;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;

/// The name constraints of one CA. They apply to alternative names only. The JDK's implementation cannot be used: it
/// skips the constraints of a trust anchor, applies the others to common names too, and rejects wildcards and
/// underscores. Immutable.
final class NameConstraints {
    static final String EXTENSION = "2.5.29.30";

    private static final int PERMITTED = 0xa0;

    /// The host of a URI is group 1. An IPv6 literal does not match.
    private static final Pattern URI_HOST =
            Pattern.compile("(?:[^:/?#]+:)?//(?:[^/?#]*@)?([^:/?#@\\[]+)(?::\\d*)?(?:[/?#].*)?");

    private final List<Der> permitted = new ArrayList<>();
    private final List<Der> excluded = new ArrayList<>();

    NameConstraints(X509Certificate ca) throws VerificationException {
        for (var subtrees : Der.extension(ca, EXTENSION)) {
            for (var subtree : subtrees.children()) {
                (subtrees.tag == PERMITTED ? permitted : excluded).add(subtree.first());
            }
        }
    }

    /// Whether a constraint is on a kind of name that is not checked, such as a directory name.
    boolean hasUnsupported() {
        return !permitted.stream().allMatch(NameConstraints::isSupported)
                || !excluded.stream().allMatch(NameConstraints::isSupported);
    }

    boolean isEmpty() {
        return permitted.isEmpty() && excluded.isEmpty();
    }

    private static boolean isSupported(Der constraint) {
        return Der.NAME_TAGS.contains(constraint.tag);
    }

    /// Checks the names of a certificate below this CA.
    void check(X509Certificate certificate) throws VerificationException {
        if (isEmpty()) {
            return;
        }
        for (var name : SubjectNames.of(certificate)) {
            var domain = name.tag == Der.IP_ADDRESS ? "" : domain(name);
            var allowed = permitted.stream()
                    .filter(constraint -> constraint.tag == name.tag)
                    .toList();
            if (!allowed.isEmpty() && allowed.stream().noneMatch(constraint -> contains(constraint, name, domain))) {
                throw violation(name, "is not permitted by any constraint");
            }
            for (var constraint : excluded) {
                if (constraint.tag == name.tag
                        && (contains(constraint, name, domain) || wildcardCovers(domain, constraint))) {
                    throw violation(name, "is excluded by a constraint");
                }
            }
        }
    }

    /// Returns the part of a name that domain constraints apply to, in lower case.
    private static String domain(Der name) throws VerificationException {
        var domain = name.text();
        if (name.tag == Der.EMAIL) {
            int atSignIndex = domain.indexOf('@');
            if (atSignIndex <= 0) {
                throw violation(name, "cannot be parsed");
            }
            domain = domain.substring(atSignIndex + 1);
        } else if (name.tag == Der.URI) {
            var host = URI_HOST.matcher(domain);
            if (!host.matches() || SubjectNames.parseIpLiteral(host.group(1)) != null) {
                throw violation(name, "cannot be matched against constraints");
            }
            domain = host.group(1);
        }
        boolean emptyLabel = domain.startsWith(".") || domain.endsWith(".") || domain.contains("..");
        if (emptyLabel || !domain.chars().allMatch(c -> c > ' ' && c <= '~')) {
            throw violation(name, "cannot be parsed");
        }
        return Ascii.toLowerCase(domain);
    }

    private static boolean contains(Der constraint, Der name, String domain) {
        if (name.tag == Der.IP_ADDRESS) {
            return isInNetwork(name.content, constraint.content);
        }
        var text = constraint.text();
        int atSignIndex = text.indexOf('@');
        if (name.tag == Der.EMAIL && atSignIndex >= 0) {
            // The local part is case-sensitive.
            return name.text().startsWith(text.substring(0, atSignIndex + 1))
                    && Ascii.equalsIgnoreCase(domain, text.substring(atSignIndex + 1));
        }
        var suffix = Ascii.toLowerCase(text);
        return suffix.isEmpty()
                || domain.equals(suffix)
                || domain.endsWith(suffix.startsWith(".") ? suffix : "." + suffix);
    }

    /// Returns whether a wildcard name matches the host of an excluded constraint.
    private static boolean wildcardCovers(String domain, Der constraint) {
        if (!domain.startsWith("*")) {
            return false;
        }
        var parent = withoutFirstLabel(domain);
        return !parent.isEmpty() && parent.equals(withoutFirstLabel(Ascii.toLowerCase(constraint.text())));
    }

    private static String withoutFirstLabel(String domain) {
        int dot = domain.indexOf('.');
        return dot < 0 ? "" : domain.substring(dot);
    }

    /// Returns whether an address is in a network.
    ///
    /// @param network an address followed by its mask
    private static boolean isInNetwork(byte[] address, byte[] network) {
        if (network.length != 2 * address.length) {
            return false;
        }
        var mask = Arrays.copyOfRange(network, address.length, network.length);
        for (int i = 0; i < address.length; i++) {
            if (((address[i] ^ network[i]) & mask[i]) != 0) {
                return false;
            }
        }
        return true;
    }

    private static VerificationException violation(Der name, String reason) throws VerificationException {
        var kind = switch (name.tag) {
            case Der.EMAIL -> "email address";
            case Der.DNS_NAME -> "DNS name";
            case Der.URI -> "URI";
            default -> "IP address";
        };
        return new VerificationException(
                "x509: a root or intermediate certificate is not authorized to sign for this name: " + kind + " \""
                        + SubjectNames.display(name) + "\" " + reason);
    }
}
