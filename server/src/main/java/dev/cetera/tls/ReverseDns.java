package dev.cetera.tls;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Hashtable;
import java.util.List;
import javax.naming.Context;
import javax.naming.NamingException;
import javax.naming.directory.InitialDirContext;

/// Queries all PTR records of an address. The JDK's lookup returns one arbitrary name, but a pod, for example, has a
/// name for each service in front of it. Stateless; a query may block for a few seconds.
final class ReverseDns {
    private ReverseDns() {}

    // JNDI is the JDK's only API for PTR records, and its DNS provider does not deserialize objects from responses.
    @SuppressWarnings({"BanJNDI", "JdkObsolete"})
    static List<String> ptrRecords(InetAddress address) {
        var settings = new Hashtable<String, String>();
        settings.put(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory");
        settings.put(Context.PROVIDER_URL, "dns:");
        settings.put("com.sun.jndi.dns.timeout.retries", "2");
        try {
            var context = new InitialDirContext(settings);
            try {
                var records = context.getAttributes(ptrQueryName(address.getAddress()), new String[] {"PTR"})
                        .get("PTR");
                var names = new ArrayList<String>();
                for (int i = 0; records != null && i < records.size(); i++) {
                    var name = String.valueOf(records.get(i));
                    names.add(name.endsWith(".") ? name.substring(0, name.length() - 1) : name);
                }
                return List.copyOf(names);
            } finally {
                context.close();
            }
        } catch (NamingException e) {
            return List.of(); // no PTR records are available
        }
    }

    /// Returns the PTR query name, such as `1.0.0.127.in-addr.arpa`. An IPv6 address has one label per nibble.
    static String ptrQueryName(byte[] address) {
        boolean isIpv4 = address.length == 4;
        var name = new StringBuilder();
        for (int i = address.length - 1; i >= 0; i--) {
            int part = address[i] & 0xff;
            if (isIpv4) {
                name.append(part).append('.');
            } else {
                name.append(Character.forDigit(part & 0xf, 16)).append('.');
                name.append(Character.forDigit(part >> 4, 16)).append('.');
            }
        }
        return name.append(isIpv4 ? "in-addr.arpa" : "ip6.arpa").toString();
    }
}
