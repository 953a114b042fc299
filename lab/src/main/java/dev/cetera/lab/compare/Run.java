package dev.cetera.lab.compare;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.load.ProcessFigures;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// One run of a suite on one server. Not thread-safe.
///
/// @param cluster a cluster that has just become healthy
/// @param startSeconds the time from the launch of its members until then
/// @param scale the factor for all request counts and durations
record Run(String title, Program program, Cluster cluster, double startSeconds, double scale, Results results) {
    /// Returns whether the server is Go etcd rather than a build of Cetera.
    boolean isEtcd() {
        return program.name().startsWith("etcd");
    }

    /// Returns `etcdctl` or `etcdutl` of the server. A package has both, and a checkout only `ceteractl`.
    Path tool(String name) {
        if (isEtcd()) {
            return ReferencePrograms.path("etcdctl-3.7", name);
        }
        var packaged = Path.of(program.command().getFirst()).resolveSibling(name);
        return Files.exists(packaged) ? packaged : packaged.resolveSibling("ceteractl");
    }

    /// Returns a program that accepts etcdctl's flags, with those that connect it to one member.
    Program commandLine(Path executable, Member member) {
        var command = Program.named(executable.toString())
                .withEnvironment(program.environment())
                .withFlags("--endpoints=" + member.endpoint());
        var tls = cluster.tls();
        return tls == null
                ? command
                : command.withFlags("--cacert=" + tls.caFile(), "--cert=" + tls.certificate(), "--key=" + tls.key());
    }

    long scaled(long amount) {
        return Math.max(1, Math.round(amount * scale));
    }

    void idle(long millis) throws InterruptedException {
        Thread.sleep(scaled(millis));
    }

    /// Records a figure, whose name includes its unit.
    void record(String name, double value) {
        results.addFigure(title + ": " + name, program.name(), value);
    }

    /// Plots the CPU time per request in the interval that has just ended.
    void plot(long requestsSoFar, double micros) {
        results.addPoint(title, program.name(), requestsSoFar, micros);
    }

    /// Returns the members' average resident memory.
    double residentMegabytes() throws IOException {
        return figures(cluster).residentBytes() / 1e6 / cluster.members().size();
    }

    /// Returns the members' average of [ProcessFigures#unreclaimableBytes].
    double unreclaimableMegabytes() throws IOException {
        long bytes = 0;
        for (var member : cluster.members()) {
            bytes += ProcessFigures.unreclaimableBytes(member.pid());
        }
        return bytes / 1e6 / cluster.members().size();
    }

    /// Returns the total CPU time of the members' compiler threads.
    double compilerSeconds() throws IOException {
        long nanos = 0;
        for (var member : cluster.members()) {
            for (var thread : ProcessFigures.cpuNanosByThread(member.pid()).entrySet()) {
                nanos += thread.getKey().contains(" Compiler") ? thread.getValue() : 0;
            }
        }
        return nanos / 1e9;
    }

    /// Returns the total CPU time of the members' current processes.
    static double cpuSeconds(Cluster cluster) throws IOException {
        return figures(cluster).cpuNanos() / 1e9;
    }

    private static ProcessFigures figures(Cluster cluster) throws IOException {
        return ProcessFigures.ofAll(cluster.members().stream().map(Member::pid).toList());
    }
}
