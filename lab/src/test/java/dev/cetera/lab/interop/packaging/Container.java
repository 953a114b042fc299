package dev.cetera.lab.interop.packaging;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// A container of the image, run by bubblewrap in a [Sandbox]: with the image's variables and working directory, a
/// read-only root, no capabilities, and its command as process 1. Confined to the test's thread.
final class Container {
    /// Unpacks the image, and connects the hosts 10.0.0.1 to 10.0.0.3, in the network namespaces `host1` to `host3`.
    private static final String PREPARE_SCRIPT = """
            mkdir -p /srv/layout && cd /srv
            tar -C layout -xf "$1"
            umoci unpack --image "layout:$(umoci list --layout layout | sed -n 1p)" bundle
            chmod 755 bundle
            ip link add name br0 type bridge
            ip address add 10.0.0.254/24 dev br0
            ip link set br0 up
            for i in 1 2 3; do
              ip netns add host$i
              ip link add name veth$i type veth peer name eth0 netns host$i
              ip link set veth$i master br0 up
              ip -n host$i address add 10.0.0.$i/24 dev eth0
              ip -n host$i link set eth0 up
              ip -n host$i link set lo up
            done
            # A container engine adds these mount points.
            touch bundle/rootfs/etc/hosts
            mkdir -p bundle/rootfs/etc/{cetera/{client,peer,limits},kubernetes/pki/etcd}
            echo 127.0.0.1 localhost >hosts
            """;
    private static final String RUN_SCRIPT = """
            host=$1 user=$2
            shift 2
            cd /srv/bundle
            mapfile -t variables < <(jq -r '.process.env[] | "--setenv", split("=")[0], sub("^[^=]*="; "")' config.json)
            exec nsenter --net=/run/netns/host$host setpriv --reuid=$user --regid=$user --clear-groups \
              bwrap --ro-bind rootfs / --dev /dev --proc /proc --ro-bind /sys /sys --ro-bind /srv/hosts /etc/hosts \
              --unshare-pid --as-pid-1 --cap-drop ALL --clearenv "${variables[@]}" \
              --chdir "$(jq -r .process.cwd config.json)" "$@"
            """;

    private final Sandbox sandbox;
    private final int host;
    private final int user;
    private final List<String> options = new ArrayList<>();

    /// @param host 1 to 3, the last byte of its address
    Container(Sandbox sandbox, int host, int user) {
        this.sandbox = sandbox;
        this.host = host;
        this.user = user;
    }

    /// Prepares a sandbox for containers.
    static Sandbox prepare(Sandbox sandbox) throws IOException, InterruptedException {
        sandbox.run(PREPARE_SCRIPT, Packages.inSandbox("-image.tar"));
        return sandbox;
    }

    /// Returns the command of the image.
    static List<String> defaultCommand(Sandbox sandbox) throws IOException, InterruptedException {
        return sandbox.run("jq -r '.process.args[]' /srv/bundle/config.json")
                .lines()
                .toList();
    }

    /// Gives its address a name in all containers.
    Container addHostName(String name) throws IOException, InterruptedException {
        sandbox.run("echo \"$1\" >>/srv/hosts", address() + " " + name);
        return this;
    }

    /// Mounts a new, empty directory that its user owns.
    Container mountVolume(String target) throws IOException, InterruptedException {
        var source = sandbox.run("cd \"$(mktemp -d /srv/volume.XXXXXX)\"; chown \"$1\" .; pwd", String.valueOf(user));
        options.addAll(List.of("--bind", source, target));
        return this;
    }

    /// Mounts a new named volume, which takes the owner and mode of the image's directory, as in Docker.
    Container mountNamedVolume(String target) throws IOException, InterruptedException {
        var source =
                sandbox.run("cd \"$(mktemp -d /srv/volume.XXXXXX)\"; cp -a \"/srv/bundle/rootfs$1/.\" .; pwd", target);
        options.addAll(List.of("--bind", source, target));
        return this;
    }

    Container mountReadOnly(String source, String target) {
        options.addAll(List.of("--ro-bind", source, target));
        return this;
    }

    Container setEnv(String name, String value) {
        options.addAll(List.of("--setenv", name, value));
        return this;
    }

    String address() {
        return "10.0.0." + host;
    }

    /// Starts a command. A second call is like `exec` into the container, except for the process namespace.
    Job start(List<String> command) throws IOException {
        var arguments = new ArrayList<>(List.of(String.valueOf(host), String.valueOf(user)));
        arguments.addAll(options);
        arguments.addAll(command);
        return sandbox.start(RUN_SCRIPT, arguments.toArray(String[]::new));
    }

    /// Runs the image's `etcdctl`, and returns its output.
    ///
    /// @param line its arguments, separated by spaces
    String etcdctl(String line) throws IOException, InterruptedException {
        return start(List.of(("etcdctl --dial-timeout=1m --command-timeout=1m " + line).split(" ")))
                .result();
    }
}
