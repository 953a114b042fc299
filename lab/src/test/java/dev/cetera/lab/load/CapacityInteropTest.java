package dev.cetera.lab.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("release")
class CapacityInteropTest {
    @TempDir
    Path dir;

    private Commands.Output run(String options) {
        var result =
                Commands.run(new Capacity(Commands.serverOptions()), ("--dir=" + dir + " " + options).split(" ", -1));
        assertThat(dir).isEmptyDirectory();
        return result;
    }

    @Test
    void loadsOfAFixedSizeAreServed() {
        var result = run("--rows=lease-keys,watchers,connections --size=200 --watch --heap=256m");
        assertThat(result.code()).as(result.out()).isZero();
        assertThat(result.out().lines().skip(1))
                .hasSize(3)
                .allMatch(line -> line.matches("\\S+ +cetera +200 .*  served(; same term)?"));
    }

    @Test
    void serverOverTheMemoryLimitFailsTheCommand() {
        var result = run("--server=etcd-3.7 --rows=watchers --size=1000000 --memory=48");
        assertThat(result.code()).isOne();
        assertThat(result.out()).contains("NOT SERVED: out of memory");
    }
}
