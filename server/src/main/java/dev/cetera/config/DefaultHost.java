package dev.cetera.config;

import dev.cetera.config.Note.Moment;
import dev.cetera.config.Note.Weight;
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
    private static final String ANY = "0.0.0.0";
    /// An address outside the local networks. Connecting a datagram socket sends nothing; it only selects a route.
    private static final InetSocketAddress ROUTE_PROBE_ADDRESS =
            new InetSocketAddress(InetAddress.ofLiteral("192.0.2.1"), 9);

    private DefaultHost() {}

    static void fillIn(Flags flags, List<Note> notes) {
        var listenPeer = flags.get(MemberSetting.LISTEN_PEER_URLS);
        var listenClient = flags.get(MemberSetting.LISTEN_CLIENT_URLS);
        boolean peer = listensEverywhere(listenPeer)
                && isDefault(flags.get(MemberSetting.INITIAL_ADVERTISE_PEER_URLS), MemberSetting.DEFAULT_PEER_URL);
        boolean client = listensEverywhere(listenClient)
                && isDefault(flags.get(MemberSetting.ADVERTISE_CLIENT_URLS), MemberSetting.DEFAULT_CLIENT_URL);
        var host = peer || client ? defaultRouteHost() : null;
        if (host != null) {
            var text = "advertising using detected default host " + GoStrconv.quote(host);
            notes.add(new Note(Weight.INFO, "etcdmain", text, Moment.STARTING));
            if (peer) {
                flags.putDefault(MemberSetting.INITIAL_ADVERTISE_PEER_URLS.name(), at(host, listenPeer.getFirst()));
            }
            if (client) {
                flags.putDefault(MemberSetting.ADVERTISE_CLIENT_URLS.name(), at(host, listenClient.getFirst()));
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
            var itself = flags.get(MemberSetting.INITIAL_ADVERTISE_PEER_URLS).stream()
                    .map(url -> name + "=" + url)
                    .collect(Collectors.joining(","));
            flags.putDefault(MemberSetting.INITIAL_CLUSTER.name(), itself);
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

    private static boolean listensEverywhere(List<Url> urls) {
        return urls.getFirst().host().equals(ANY);
    }

    private static boolean isDefault(List<Url> urls, String only) {
        return urls.size() == 1 && urls.getFirst().toString().equals(only);
    }

    private static String at(String host, Url listen) {
        return new Url(listen.scheme(), host, listen.port()).toString();
    }

    private static @Nullable String defaultRouteHost() {
        try (var socket = new DatagramSocket()) {
            socket.connect(ROUTE_PROBE_ADDRESS);
            var local = socket.getLocalAddress();
            return local.isAnyLocalAddress() ? null : local.getHostAddress();
        } catch (IOException | java.io.UncheckedIOException noRoute) {
            return null; // keep the defaults, as etcd does
        }
    }
}
