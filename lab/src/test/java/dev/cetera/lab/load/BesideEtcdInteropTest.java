package dev.cetera.lab.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `bin/lab bench` drives Cetera and etcd with the same load. The figures are not judged; that there are some is.
@Tag("release")
class BesideEtcdInteropTest {
    private static final List<String> WORKLOADS = List.of("put", "range-linearizable", "txn");

    @Test
    void bothServersAreMeasuredByTheSameLoadAndFailNoRequest(@TempDir Path dir) throws Exception {
        Path csv = dir.resolve("results.csv");
        var arguments = new ArrayList<>(WORKLOADS);
        arguments.addAll(List.of(
                "--against=etcd",
                "--dir=" + dir,
                "--clients=100",
                "--connections=10",
                "--keys=1000",
                "--warm-up=3",
                "--duration=1",
                "--csv=" + csv));
        var result = Commands.run(new Bench(Commands.serverOptions()), arguments.toArray(String[]::new));
        assertThat(result.code()).as(result.out() + result.err()).isZero();

        List<String[]> rows = Files.readAllLines(csv).stream()
                .skip(1)
                .map(line -> line.split(",", -1))
                .toList();
        assertThat(rows.stream().map(row -> row[1]).distinct()).hasSize(2);
        assertThat(rows.stream().map(row -> row[0])).hasSize(6).containsAll(WORKLOADS);
        assertThat(rows).allSatisfy(row -> assertThat(Long.parseLong(row[2])).isPositive());
        assertThat(WORKLOADS)
                .allSatisfy(
                        workload -> assertThat(Commands.figures(result.out()).get(workload + ": per second"))
                                .as("both servers and their ratio")
                                .hasSize(3));
    }
}
