package dev.cetera.tls;

import dev.cetera.x509.Pem;
import java.security.cert.X509Certificate;
import javax.naming.InvalidNameException;
import javax.naming.NamingException;
import javax.naming.ldap.LdapName;

/// Extracts the common name from a certificate's subject, which etcd uses as the holder's identity. Stateless.
public final class CommonName {
    private CommonName() {}

    /// Returns the common name of the first certificate in a PEM file, or the empty string.
    public static String ofFile(String file) throws TlsException {
        var certificates = PemFiles.certificates(file, Pem.blocks(PemFiles.read(file)));
        return certificates.isEmpty() ? "" : of(certificates.getFirst());
    }

    /// Returns the common name, or an empty string if there is none. As in Go, the last of several wins.
    public static String of(X509Certificate certificate) {
        var name = "";
        try {
            for (var rdn : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
                var attribute = rdn.toAttributes().get("CN");
                if (attribute != null && attribute.get() instanceof String text) {
                    name = text;
                }
            }
        } catch (InvalidNameException e) {
            return "";
        } catch (NamingException e) {
            return "";
        }
        return name;
    }
}
