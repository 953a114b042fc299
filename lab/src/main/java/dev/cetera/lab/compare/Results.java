package dev.cetera.lab.compare;

import dev.cetera.lab.stats.Curves;
import dev.cetera.lab.stats.Figures;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// Collects the figures and curves of all runs, and prints each figure as progress. Thread-safe.
///
/// @param warmUpIntervals for each load of [CompiledSuite], the intervals that its last run needed
record Results(Figures figures, Curves curves, PrintWriter progress, Map<String, Integer> warmUpIntervals) {
    Results(List<String> servers, PrintWriter progress) {
        this(new Figures(servers), new Curves(servers), progress, new ConcurrentHashMap<>());
    }

    synchronized void addFigure(String name, String server, double value) {
        figures.add(name, server, value);
        progress.printf(Locale.ROOT, "%s, %s: %.3f%n", server, name, value);
    }

    synchronized void addPoint(String load, String server, long requests, double micros) {
        curves.add(load, server, requests, micros);
    }
}
