package dev.cetera.lab.interop.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.testkit.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;

/// A service of the systemd in a [Sandbox]. Confined to the test's thread.
record Service(Sandbox sandbox, String name) {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /// Starts or restarts the service, and waits until it is ready.
    void restart() throws IOException, InterruptedException {
        assertThat(tryRestart()).as("%s", journal()).isZero();
    }

    /// Starts a service that must fail, ends its automatic restarts, and returns its journal.
    String failToStart() throws IOException, InterruptedException {
        assertThat(tryRestart()).as("%s", journal()).isOne();
        stop();
        return journal();
    }

    private int tryRestart() throws IOException, InterruptedException {
        return sandbox.start("systemctl daemon-reload; systemctl restart $1", name)
                .exitCode(TIMEOUT);
    }

    void stop() throws IOException, InterruptedException {
        sandbox.run("systemctl stop $1", name);
    }

    String property(String property) throws IOException, InterruptedException {
        return sandbox.run("systemctl show --value --property=$2 $1", name, property);
    }

    String pid() throws IOException, InterruptedException {
        return property("MainPID");
    }

    /// Waits until systemd has replaced a process of the service with one that is ready.
    void awaitSuccessor(String pid) throws IOException, InterruptedException {
        await(
                "a successor of " + pid,
                () -> !pid().equals(pid) && property("SubState").equals("running"));
    }

    /// Waits for a condition. A failure shows the journal.
    void await(String description, Callable<Boolean> condition) throws IOException, InterruptedException {
        try {
            Await.await(description, TIMEOUT, condition);
        } catch (AssertionError e) {
            throw new AssertionError(e.getMessage() + "\n" + journal(), e);
        }
    }

    String journal() throws IOException, InterruptedException {
        return sandbox.run("journalctl --sync; journalctl --output=cat");
    }
}
