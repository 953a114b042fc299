package dev.cetera.lab.interop.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.util.regex.Pattern;

/// The checks of a host package's upgrade under a member whose settings the new build refuses. Confined to the test's
/// thread.
record RefusedUpgrade(Sandbox sandbox, Service member, Service recorder) {
    private static final Pattern MANUAL_CHECK = Pattern.compile("(?s)\\bsudo (systemd-run .*?)```");

    /// Prints the jars of a process's class path that it has not opened, and so would take from the new package.
    private static final String UNOPENED_JARS = """
            comm -23 <(tr '\\0:' '\\n' </proc/$1/cmdline | grep '[.]jar$' | sort) <(readlink /proc/$1/fd/* | sort -u)
            """;

    /// Starts both units, with a settings file of mode 0644, and then makes the configuration file unacceptable.
    static RefusedUpgrade prepare(Sandbox sandbox) throws IOException, InterruptedException {
        var upgrade =
                new RefusedUpgrade(sandbox, new Service(sandbox, "cetera"), new Service(sandbox, "cetera-backup"));
        sandbox.run("""
                echo 'data-dir: /var/lib/cetera/default' >/var/lib/cetera/member.yml
                echo 'DAEMON_ARGS=--config-file member.yml' >>/etc/default/cetera
                echo ETCD_ROOT_PASSWORD=hunter2 >>/etc/default/cetera
                chmod 644 /etc/default/cetera
                """);
        upgrade.member.restart();
        upgrade.recorder.restart();
        assertThat(sandbox.run(UNOPENED_JARS, upgrade.member.pid())).isEmpty();
        sandbox.run("ceteractl put key value; echo 'client-cert-auth: true' >>/var/lib/cetera/member.yml");
        return upgrade;
    }

    /// Runs an upgrade that must succeed, print a text, and restart only the recorder.
    void assertLeavesTheMemberRunning(String command, String file, String cause)
            throws IOException, InterruptedException {
        var memberPid = member.pid();
        var recorderPid = recorder.pid();

        assertThat(sandbox.run(command + " \"$1\" 2>&1", file))
                .contains(cause, "cetera.service was NOT restarted")
                .doesNotContain("hunter2");

        assertThat(member.pid()).isEqualTo(memberPid);
        recorder.awaitSuccessor(recorderPid);
        assertThat(sandbox.run("stat -c '%U %a' /etc/default/cetera")).isEqualTo("root 600");
        assertThat(member.property("RefuseManualStop")).isEqualTo("no");
        assertThat(sandbox.run("""
                { ceteractl defrag; ceteractl snapshot save /tmp/$RANDOM.db; curl -fsS 127.0.0.1:2379/metrics; } >&2
                curl -fsS 127.0.0.1:2379/v3/kv/put -d '{"key": "YQ=="}' >&2
                ceteractl get key
                """)).isEqualTo("key\nvalue");
    }

    /// Corrects the settings, and checks them with the manual's command before and after.
    void correctTheSettings() throws IOException, InterruptedException {
        var command = MANUAL_CHECK.matcher(Files.readString(Program.repository().resolve("docs/install.md")));
        assertThat(command.find()).isTrue();
        sandbox.run("systemctl start dbus"); // for --pipe
        var refused = sandbox.start(command.group(1));
        assertThat(refused.exitCode()).as(refused.log()).isOne();
        assertThat(refused.log()).contains("client-cert-auth");
        sandbox.run("sed -i /client-cert-auth/d /var/lib/cetera/member.yml");
        sandbox.run(command.group(1));
    }

    void assertRestartsTheMember(String command, String file) throws IOException, InterruptedException {
        var memberPid = member.pid();

        assertThat(sandbox.run(command + " \"$1\" 2>&1", file)).doesNotContain("NOT restarted");

        member.awaitSuccessor(memberPid);
        assertThat(sandbox.run("ceteractl get key")).isEqualTo("key\nvalue");
    }
}
