package dev.cetera.endpoint;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Hashtable;
import java.util.List;
import java.util.regex.Pattern;
import javax.naming.Context;
import javax.naming.NameNotFoundException;
import javax.naming.NamingException;
import javax.naming.directory.InitialDirContext;

/// A DNS SRV record, and the lookup of etcd's services. Immutable.
///
/// Lookups go to the system's name servers, unless JNDI's system property `java.naming.provider.url` names others, as
/// in `dns://10.0.0.1:53`.
///
/// @param scheme `https` for a record of the `-ssl` service, otherwise `http`
/// @param host the target without its final dot, in the case that the name server sent
public record SrvRecord(String scheme, int priority, int weight, String host, int port) {
    private static final Pattern RECORD_PATTERN = Pattern.compile("(\\d{1,5}) (\\d{1,5}) (\\d{1,5}) (\\S*?)\\.?");

    /// Returns the records of `_SERVICE[-ssl][-SUFFIX]._tcp.DOMAIN` by ascending priority; none if the name is unknown.
    ///
    /// @param service `etcd-client` or `etcd-server`
    /// @param scheme `https` selects the `-ssl` service, `http` the plain one
    /// @param suffix the value of `--discovery-srv-name`; may be empty
    /// @throws IOException if the name servers fail or do not respond
    public static List<SrvRecord> lookup(String service, String scheme, String suffix, String domain)
            throws IOException {
        var name = "_" + service + (scheme.equals("https") ? "-ssl" : "") + (suffix.isEmpty() ? "" : "-" + suffix)
                + "._tcp." + domain;
        try {
            var records = query(name, scheme);
            records.sort(Comparator.comparingInt(SrvRecord::priority));
            return records;
        } catch (NameNotFoundException e) {
            return List.of();
        } catch (NamingException e) {
            throw new IOException("lookup " + name + ": " + e.getExplanation(), e);
        }
    }

    // JNDI is the JDK's only API for SRV records. Its DNS provider deserializes no objects.
    @SuppressWarnings({"BanJNDI", "JdkObsolete"})
    private static List<SrvRecord> query(String name, String scheme) throws NamingException {
        var provider = System.getProperty(Context.PROVIDER_URL, "");
        var settings = new Hashtable<String, String>();
        settings.put(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory");
        settings.put(Context.PROVIDER_URL, provider.startsWith("dns:") ? provider : "dns:");
        var context = new InitialDirContext(settings);
        try {
            var texts = context.getAttributes(name, new String[] {"SRV"}).get("SRV");
            var records = new ArrayList<SrvRecord>();
            for (int i = 0; texts != null && i < texts.size(); i++) {
                var fields = RECORD_PATTERN.matcher(String.valueOf(texts.get(i)));
                if (!fields.matches()) {
                    throw new NamingException("malformed SRV record");
                }
                // The target "." means that the service is not offered (RFC 2782).
                if (!fields.group(4).isEmpty()) {
                    records.add(new SrvRecord(
                            scheme,
                            Integer.parseInt(fields.group(1)),
                            Integer.parseInt(fields.group(2)),
                            fields.group(4),
                            Integer.parseInt(fields.group(3))));
                }
            }
            return records;
        } finally {
            context.close();
        }
    }

    /// Returns the records of both client services, those with TLS first. One of the two lookups may fail.
    ///
    /// @throws IOException if there is no record
    public static List<SrvRecord> clients(String domain, String suffix) throws IOException {
        var records = new ArrayList<SrvRecord>();
        var noRecordsError = new IOException("no etcd client SRV records found for " + domain);
        for (var scheme : List.of("https", "http")) {
            try {
                records.addAll(lookup("etcd-client", scheme, suffix, domain));
            } catch (IOException e) {
                noRecordsError.addSuppressed(e);
            }
        }
        if (records.isEmpty()) {
            throw noRecordsError;
        }
        return records;
    }

    /// Returns `scheme://host:port`.
    public String url() {
        return scheme + "://" + host + ":" + port;
    }
}
