package dev.cetera.lab.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("interop")
class CapacityInteropTest {
    @TempDir
    Path dir;

    private Commands.Told run(String options) {
        var told = Commands.run(new Capacity(Commands.contenders()), ("--dir=" + dir + " " + options).split(" ", -1));
        assertThat(dir).isEmptyDirectory();
        return told;
    }

    @Test
    void loadsOfAFixedSizeAreServed() {
        var told = run("--rows=lease-keys,watchers,connections --size=200 --watch --heap=256m");
        assertThat(told.code()).as(told.out()).isZero();
        assertThat(told.out().lines().skip(1))
                .hasSize(3)
                .allMatch(line -> line.matches("\\S+ +cetera +200 .*  served(; same term)?"));
    }

    @Test
    void aServerThatExceedsTheBoundFailsTheCommand() {
        var told = run("--server=etcd-3.7 --rows=watchers --size=1000000 --memory=48");
        assertThat(told.code()).isOne();
        assertThat(told.out()).contains("NOT SERVED: out of memory");
    }
}
