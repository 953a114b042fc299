package dev.cetera.discovery;

import dev.cetera.cluster.MemberId;
import dev.cetera.config.Clustering.Beginning;
import dev.cetera.config.Config;
import dev.cetera.config.MemberSetting;
import dev.cetera.config.Url;
import dev.cetera.discovery.Registry.Registration;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.util.stream.Collectors;

/// Derives the initial cluster from DNS SRV records, a discovery URL or a v3 discovery service.
///
/// With a service, the methods block until all initial members have registered, and retry for as long as the service is
/// unreachable. With SRV records, a bootstrap blocks until most targets resolve. An interrupt ends either wait with an
/// [InterruptedIOException]. Stateless.
public final class Discovery {
    private Discovery() {}

    /// Whether any kind of discovery is configured.
    public static boolean isConfigured(Config config) {
        return usesSrv(config) || usesService(config);
    }

    /// Whether [#join] registers the member with a discovery service.
    public static boolean usesService(Config config) {
        return usesUrl(config)
                || !config.settings().get(MemberSetting.DISCOVERY_ENDPOINTS).isEmpty();
    }

    private static boolean usesUrl(Config config) {
        return !config.settings().get(MemberSetting.DISCOVERY).isEmpty();
    }

    private static boolean usesSrv(Config config) {
        return !config.settings().get(MemberSetting.DISCOVERY_SRV).isEmpty();
    }

    /// Returns the initial cluster and token of a new member: the discovered ones, or else the configured ones.
    ///
    /// @throws ClusterFullException if the service has all initial members already
    public static Config.Bootstrap join(Config config) throws IOException {
        if (usesSrv(config)) {
            var members = new SrvDiscovery(config, InetAddress::getByName, Thread::sleep).join();
            return new Config.Bootstrap(members, config.bootstrap().token());
        }
        if (!usesService(config)) {
            return config.bootstrap();
        }
        if (config.clustering().beginning() == Beginning.JOIN) {
            throw new IOException("discovery URL should not be set when joining existing initial cluster");
        }
        // The exact spelling of the URL is hashed into every member ID.
        var token = config.settings().get(usesUrl(config) ? MemberSetting.DISCOVERY : MemberSetting.DISCOVERY_TOKEN);
        var urls =
                config.addresses().advertisePeer().stream().map(Url::toString).toList();
        var self = new Registration(
                MemberId.text(MemberId.ofInitialMember(urls, token)),
                urls.stream().map(url -> config.name() + "=" + url).collect(Collectors.joining(",")));
        return new Config.Bootstrap(
                withRendezvous(config, "join", rendezvous -> rendezvous.join(config.name(), self)), token);
    }

    /// Returns the initial cluster as `name=url,...` for a process that is not a member: the discovered one, or
    /// else the configured one. Nothing is registered.
    public static String observe(Config config) throws IOException {
        if (usesSrv(config)) {
            return new SrvDiscovery(config, InetAddress::getByName, Thread::sleep).observe();
        }
        return usesService(config)
                ? withRendezvous(config, "get", Rendezvous::observe)
                : config.bootstrap().initialCluster();
    }

    /// Returns the name that peer certificates must contain instead of their host names, or "" for none. If public
    /// CAs are trusted, only the domain name proves that a forged SRV record has not redirected the member to
    /// another host.
    public static String peerServerName(Config config) {
        var peerTls = config.security().peers();
        return peerTls.trust().isEmpty()
                        && peerTls.authority().isEmpty()
                        && !peerTls.auto()
                        && config.settings().get(MemberSetting.CLUSTER_CA).isEmpty()
                ? config.settings().get(MemberSetting.DISCOVERY_SRV)
                : "";
    }

    @FunctionalInterface
    private interface Operation {
        String run(Rendezvous rendezvous) throws IOException, InterruptedException;
    }

    private static String withRendezvous(Config config, String verb, Operation operation) throws IOException {
        var settings = config.settings();
        try (var registry = usesUrl(config)
                ? new V2Registry(settings.get(MemberSetting.DISCOVERY), settings.get(MemberSetting.DISCOVERY_PROXY))
                : new V3Registry(settings)) {
            return operation.run(new Rendezvous(registry, Thread::sleep));
        } catch (ClusterFullException e) {
            throw e;
        } catch (IOException e) {
            throw new IOException("failed to " + verb + " discovery cluster (" + e.getMessage() + ")", e);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("discovery was interrupted");
        }
    }
}
