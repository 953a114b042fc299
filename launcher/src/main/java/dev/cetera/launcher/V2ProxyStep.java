package dev.cetera.launcher;

import dev.cetera.cluster.BadClusterException;
import dev.cetera.cluster.InitialCluster;
import dev.cetera.config.Config;
import dev.cetera.config.MemberSetting;
import dev.cetera.discovery.Discovery;
import dev.cetera.embed.Listeners;
import dev.cetera.embed.Standalone;
import dev.cetera.logs.Log;
import dev.cetera.net.EventLoops;
import dev.cetera.proxy.v2.ClusterFile;
import dev.cetera.proxy.v2.HttpProxy;
import dev.cetera.version.Feature;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Decides whether the program runs a v2 proxy in place of a member, and starts it. Stateless.
final class V2ProxyStep {
    private static final Log LOG = Log.of("etcdmain");

    private V2ProxyStep() {}

    /// Returns whether to run as a proxy. An existing data directory determines the role; `--proxy` matters only
    /// for a new one.
    static boolean isProxy(Config config) throws IOException {
        boolean hasMemberDir = Files.isDirectory(Path.of(config.dataDir(), "member"));
        boolean hasProxyDir = Files.isDirectory(Path.of(config.dataDir(), "proxy"));
        if (hasMemberDir && hasProxyDir) {
            throw new IOException("invalid datadir. Both member and proxy directories exist.");
        }
        if (hasMemberDir || hasProxyDir) {
            var role = hasMemberDir ? "member" : "proxy";
            LOG.notice("the server is already initialized as " + role + " before, starting as etcd " + role + "...");
            return hasProxyDir;
        }
        return !config.settings().get(MemberSetting.PROXY).equals("off");
    }

    /// Returns whether a member falls back to a proxy if the cluster at its discovery URL is full. Releases without
    /// a v2 proxy exit instead, unless the flag is set explicitly.
    static boolean isFallback(Config config) {
        var settings = config.settings();
        return !settings.get(MemberSetting.DISCOVERY).isEmpty()
                && settings.get(MemberSetting.DISCOVERY_FALLBACK).equals("proxy")
                && (settings.isSet(MemberSetting.DISCOVERY_FALLBACK)
                        || Feature.V2_PROXY_FALLBACK.in(Standalone.estimateRelease(config)));
    }

    /// Starts the proxy. Blocks while a discovery service waits for the initial members.
    static HttpProxy start(Config config, EventLoops eventLoops) throws IOException {
        var release = Standalone.estimateRelease(config);
        var listeners = new Listeners(config, eventLoops, () -> Feature.TRUSTED_CA_REQUIRES_CERTS.in(release));
        var tls = new HttpProxy.OutgoingTls(listeners.peerDialTls(), listeners.clientUrlDialTls());
        var addresses = listeners.clientAddresses();
        listeners.warnIfCaIsNotEnforced();
        var proxy = new HttpProxy(eventLoops, config, addresses, tls, peerUrls(config));
        for (var url : config.addresses().listenClient()) {
            LOG.info("proxy: listening for client requests on " + url);
        }
        return proxy;
    }

    private static List<String> peerUrls(Config config) throws IOException {
        var file = new ClusterFile(Path.of(config.dataDir()));
        if (file.exists()) {
            if (Discovery.isConfigured(config)) {
                LOG.warning(
                        "discovery token ignored since the proxy has already been initialized. Valid cluster file found at "
                                + file.path());
            }
            var urls = file.read();
            LOG.info("proxy: using peer urls [" + String.join(" ", urls) + "] from cluster file " + file.path());
            return urls;
        }
        try {
            var cluster = InitialCluster.parse(Discovery.observe(config));
            var urls = cluster.names().stream()
                    .flatMap(name -> cluster.urls(name).stream())
                    .sorted()
                    .toList();
            LOG.info("proxy: using peer urls [" + String.join(" ", urls) + "]");
            return urls;
        } catch (BadClusterException e) {
            throw new IOException("error setting up initial cluster: " + e.getMessage(), e);
        }
    }
}
