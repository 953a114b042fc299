package dev.cetera.config;

import dev.cetera.config.Note.Level;
import dev.cetera.config.Note.Phase;
import dev.cetera.golang.GoStrconv;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Fills in the defaults that depend on other flags. A member that listens on `0.0.0.0` and has the default advertise
/// URL advertises the host of the default route. A member with a non-default name and the default initial cluster forms
/// a cluster of one. With `--cluster-ca`, the default URLs are `https`. Stateless.
final class DefaultHost {
    private static final String WILDCARD_ADDRESS = "0.0.0.0";
    /// An address outside the local networks. Connecting a datagram socket sends nothing; it only selects a route.
    private static final InetSocketAddress ROUTE_PROBE_ADDRESS =
            new InetSocketAddress(InetAddress.ofLiteral("192.0.2.1"), 9);

    private DefaultHost() {}

    static void fillIn(Flags flags, List<Note> notes) {
        var listenPeer = flags.get(MemberSetting.LISTEN_PEER_URLS);
        var listenClient = flags.get(MemberSetting.LISTEN_CLIENT_URLS);
        boolean needsPeerHost = listensOnWildcard(listenPeer)
                && isDefault(flags.get(MemberSetting.INITIAL_ADVERTISE_PEER_URLS), MemberSetting.DEFAULT_PEER_URL);
        boolean needsClientHost = listensOnWildcard(listenClient)
                && isDefault(flags.get(MemberSetting.ADVERTISE_CLIENT_URLS), MemberSetting.DEFAULT_CLIENT_URL);
        var host = needsPeerHost || needsClientHost ? defaultRouteHost() : null;
        if (host != null) {
            var text = "advertising using detected default host " + GoStrconv.quote(host);
            notes.add(new Note(Level.INFO, "etcdmain", text, Phase.AFTER_BANNER));
            if (needsPeerHost) {
                flags.putDefault(
                        MemberSetting.INITIAL_ADVERTISE_PEER_URLS.name(), urlWithHost(host, listenPeer.getFirst()));
            }
            if (needsClientHost) {
                flags.putDefault(
                        MemberSetting.ADVERTISE_CLIENT_URLS.name(), urlWithHost(host, listenClient.getFirst()));
            }
        }
        var name = flags.get(MemberSetting.NAME);
        boolean clusterCa = flags.isChanged(MemberSetting.CLUSTER_CA);
        if (clusterCa) {
            defaultToHttps(flags, MemberSetting.LISTEN_PEER_URLS, MemberSetting.INITIAL_ADVERTISE_PEER_URLS);
            defaultToHttps(flags, MemberSetting.LISTEN_CLIENT_URLS, MemberSetting.ADVERTISE_CLIENT_URLS);
        }
        if ((!name.equals("default") || (clusterCa && !flags.isSet(MemberSetting.INITIAL_CLUSTER)))
                && flags.get(MemberSetting.INITIAL_CLUSTER).equals(MemberSetting.DEFAULT_INITIAL_CLUSTER)) {
            var singleMemberCluster = flags.get(MemberSetting.INITIAL_ADVERTISE_PEER_URLS).stream()
                    .map(url -> name + "=" + url)
                    .collect(Collectors.joining(","));
            flags.putDefault(MemberSetting.INITIAL_CLUSTER.name(), singleMemberCluster);
        }
    }

    private static void defaultToHttps(Flags flags, Setting<List<Url>> listen, Setting<List<Url>> advertise) {
        for (var setting : List.of(listen, advertise)) {
            if (!flags.isSet(setting)
                    && (!flags.isSet(listen) || flags.get(listen).stream().allMatch(Url::isSecure))) {
                flags.putDefault(setting.name(), flags.text(setting).replace("http://", "https://"));
            }
        }
    }

    private static boolean listensOnWildcard(List<Url> urls) {
        return urls.getFirst().host().equals(WILDCARD_ADDRESS);
    }

    private static boolean isDefault(List<Url> urls, String defaultUrl) {
        return urls.size() == 1 && urls.getFirst().toString().equals(defaultUrl);
    }

    private static String urlWithHost(String host, Url listen) {
        return new Url(listen.scheme(), host, listen.port()).toString();
    }

    private static @Nullable String defaultRouteHost() {
        try (var socket = new DatagramSocket()) {
            socket.connect(ROUTE_PROBE_ADDRESS);
            var localAddress = socket.getLocalAddress();
            return localAddress.isAnyLocalAddress() ? null : localAddress.getHostAddress();
        } catch (IOException | java.io.UncheckedIOException e) {
            return null; // keep the defaults, as etcd does
        }
    }
}
