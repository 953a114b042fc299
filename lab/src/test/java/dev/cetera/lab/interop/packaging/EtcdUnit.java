package dev.cetera.lab.interop.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;

/// A unit of etcd in a [Sandbox], which `ceteractl service` moves. Confined to the test's thread.
///
/// @param flags the global flags of ceteractl, separated by spaces
record EtcdUnit(Service service, String flags) {
    static final String CETERA = "Cetera";
    static final String ETCD = "etcd";
    static final String DATA_DIR = "/var/lib/etcd/default";
    static final String LEASE_ID = "6365746572616d76";

    private static final Duration TIMEOUT = Duration.ofMinutes(4);

    /// Timeouts for cores that other tests keep busy.
    private static final String PATIENT = "--dial-timeout 8s --command-timeout 8s";

    /// How a command has ended, with both of its outputs.
    record Result(int code, String output) {
        String succeeded() {
            assertThat(code).as(output).isZero();
            return output;
        }

        String failed() {
            assertThat(code).as(output).isOne();
            return output;
        }

        String leftTheMemberDown() {
            assertThat(code).as(output).isEqualTo(12);
            assertThat(output).contains("the member is down: ");
            return output;
        }
    }

    EtcdUnit(Sandbox sandbox) {
        this(new Service(sandbox, "etcd"), "");
    }

    private Sandbox sandbox() {
        return service.sandbox();
    }

    /// Replaces the unit's file by one with these settings.
    void write(String... settings) throws IOException, InterruptedException {
        sandbox()
                .run(
                        "printf '[Service]\\n%s\\n' \"$2\" >/etc/systemd/system/$1.service",
                        service.name(), String.join("\n", settings));
    }

    /// Starts a single etcd member on an empty directory, and writes a key.
    void startEtcd(Shape shape) throws IOException, InterruptedException {
        sandbox().run("""
                rm -rf /var/lib/etcd/*
                cp /usr/bin/etcd /usr/local/bin
                install -o etcd /usr/bin/etcd /opt/etcd
                ln -s etcd /usr/local/bin/etcd-link
                printf '#!/bin/sh\\nexec etcd-link --data-dir=%s\\n' "$1" >/usr/local/bin/start-etcd
                chmod +x /usr/local/bin/start-etcd
                echo "ETCD_DATA_DIR=$1" >/etc/etcd.env
                echo "data-dir: $1" >/etc/etcd.yml
                """, DATA_DIR);
        if (!shape.settings.isEmpty()) {
            write(shape.settings);
        }
        service.restart();
        sandbox().run("etcdctl --dial-timeout 60s --command-timeout 60s put key1 etcd");
    }

    /// Starts `ceteractl service` for this unit.
    ///
    /// @param arguments the subcommand and its flags, separated by spaces
    Job start(String arguments) throws IOException {
        return sandbox().start("exec ceteractl service $1 $2 $3 $4", PATIENT, flags, arguments, service.name());
    }

    Result run(String arguments) throws IOException, InterruptedException {
        return await(start(arguments));
    }

    static Result await(Job command) throws IOException, InterruptedException {
        return new Result(command.exitCode(TIMEOUT), command.log());
    }

    /// Moves the unit, and spares the next move the wait for the lease. Returns the output.
    String takeOver(String... options) throws IOException, InterruptedException {
        return move("take-over", CETERA, String.join(" ", options));
    }

    String handBack(String... options) throws IOException, InterruptedException {
        return move("hand-back", ETCD, String.join(" ", options));
    }

    private String move(String command, String program, String options) throws IOException, InterruptedException {
        var result = run(command + " --yes " + options);
        assertThat(result.code())
                .as("%s\n%s", result.output(), service.journal())
                .isZero();
        assertThat(program()).isEqualTo(program);
        assertThat(dropInFiles().replace("override.conf", "").strip())
                .isEqualTo(program.equals(CETERA) ? "use-cetera.conf" : "");
        endLease();
        return result.output();
    }

    /// Revokes the lease of the last move, if the cluster allows that.
    void endLease() throws IOException, InterruptedException {
        sandbox().run("etcdctl --command-timeout 2s $1 lease revoke $2 || true", flags, LEASE_ID);
    }

    /// Runs a command that must fail with these texts, and leave the unit's process and files as they are.
    void assertRefuses(String arguments, String... texts) throws IOException, InterruptedException {
        var before = fingerprint();
        assertThat(run(arguments).failed()).contains(texts);
        assertThat(fingerprint()).isEqualTo(before);
    }

    String fingerprint() throws IOException, InterruptedException {
        return service.pid()
                + service.property("ActiveState")
                + sandbox().run("find /etc/systemd/system -printf '%p %T@\\n'");
    }

    String dropInFiles() throws IOException, InterruptedException {
        return sandbox().run("ls -A /etc/systemd/system/$1.service.d 2>/dev/null || true", service.name());
    }

    /// Returns the program that runs in the unit, or an empty string.
    String program() throws IOException, InterruptedException {
        var programs = sandbox().run("""
                group=$(systemctl show --value --property=ControlGroup "$1")
                for pid in $([ -z "$group" ] || cat "/sys/fs/cgroup$group/cgroup.procs"); do
                  readlink /proc/$pid/exe || true
                done
                """, service.name());
        if (programs.contains("/usr/lib/cetera/runtime/")) {
            return CETERA;
        }
        return programs.contains("/etcd") ? ETCD : "";
    }

    /// Returns the values of the keys with the prefix `key`.
    String values() throws IOException, InterruptedException {
        return sandbox().run("etcdctl $1 $2 get --prefix key --print-value-only", PATIENT, flags);
    }
}
