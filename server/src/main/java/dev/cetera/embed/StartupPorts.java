package dev.cetera.embed;

import dev.cetera.config.Config;
import dev.cetera.config.MemberSetting;
import dev.cetera.net.BindFailure;
import dev.cetera.net.StartupPort;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;

/// Occupies a member's fixed client ports while it waits for discovery or joins with autopilot, before its listeners
/// exist. Confined to the thread that starts the member.
final class StartupPorts implements AutoCloseable {
    private final List<StartupPort> ports = new ArrayList<>();

    StartupPorts(Config config) throws BindFailure {
        var urls = new ArrayList<>(config.addresses().listenClient());
        urls.addAll(config.settings().get(MemberSetting.LISTEN_CLIENT_HTTP_URLS));
        boolean reusePort = config.settings().get(MemberSetting.SOCKET_REUSE_PORT);
        var boundAddresses = new HashSet<String>();
        for (var url : urls) {
            if (url.isSocketFile() || url.port().equals("0") || !boundAddresses.add(url.address())) {
                continue;
            }
            try {
                var address = new InetSocketAddress(url.host(), Integer.parseInt(url.port()));
                ports.add(StartupPort.open(address, reusePort, StartupPort.REFUSAL_PERIOD));
            } catch (IOException e) {
                close();
                throw new BindFailure("tcp", url.address(), e);
            }
        }
    }

    @Override
    public void close() {
        ports.forEach(StartupPort::close);
    }
}
