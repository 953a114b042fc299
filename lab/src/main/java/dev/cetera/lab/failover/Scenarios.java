package dev.cetera.lab.failover;

import com.google.common.collect.Lists;
import dev.cetera.lab.failover.Scenario.Auth;
import dev.cetera.lab.failover.Scenario.Length;
import dev.cetera.lab.failover.Scenario.Tokens;
import dev.cetera.lab.failover.Scenario.Variant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/// Maps seeds to scenarios. The first seeds are the covering set, in which every two compatible values meet. Immutable.
final class Scenarios {
    static final List<Scenario> ALL = Lists.<Object>cartesianProduct(
                    List.of(1, 2, 3, 5),
                    List.of(Variant.values()),
                    List.of(Auth.values()),
                    List.of(Tokens.values()),
                    MemberFault.OF_SCENARIOS,
                    List.of(Length.values()))
            .stream()
            .map(values -> new Scenario(
                    (int) values.get(0),
                    (Variant) values.get(1),
                    (Auth) values.get(2),
                    (Tokens) values.get(3),
                    (MemberFault) values.get(4),
                    (Length) values.get(5)))
            .filter(Scenario::isValid)
            .toList();

    static final List<Scenario> COVERING_SET = cover();

    private Scenarios() {}

    static Scenario of(int seed) {
        return seed < COVERING_SET.size() ? COVERING_SET.get(seed) : ALL.get(new Random(seed).nextInt(ALL.size()));
    }

    /// Starts with the plainest scenario that measures gains. Then the faults take turns, each adding its scenario
    /// with the most new pairs. Of equals, the shortest and smallest is chosen.
    private static List<Scenario> cover() {
        var first = new Scenario(3, Variant.PLAIN, Auth.NONE, Tokens.VALID, MemberFault.FOLLOWER_ISOLATED, Length.LONG);
        var chosen = new ArrayList<>(List.of(first));
        var missing = new HashSet<List<Object>>();
        ALL.forEach(scenario -> missing.addAll(pairs(scenario)));
        missing.removeAll(pairs(first));
        var preference = Comparator.comparingLong((Scenario scenario) -> gain(scenario, missing))
                .reversed()
                .thenComparing(Scenario::length)
                .thenComparingInt(Scenario::voters);
        var candidates = new ArrayList<>(ALL);
        Collections.shuffle(candidates, new Random(0));
        while (!missing.isEmpty()) {
            for (var fault : MemberFault.OF_SCENARIOS) {
                var best = candidates.stream()
                        .filter(scenario -> scenario.fault() == fault)
                        .min(preference)
                        .orElseThrow();
                if (missing.removeAll(pairs(best))) {
                    chosen.add(best);
                }
            }
        }
        return List.copyOf(chosen);
    }

    /// Pairs with the fault weigh more: it has the most values, so they determine the size of the set.
    private static long gain(Scenario scenario, Set<List<Object>> missing) {
        return pairs(scenario).stream()
                .filter(missing::contains)
                .mapToLong(pair -> pair.contains(scenario.fault()) ? (pair.contains(Tokens.EXPIRED) ? 200 : 100) : 1)
                .sum();
    }

    private static List<List<Object>> pairs(Scenario scenario) {
        var values = scenario.values();
        var pairs = new ArrayList<List<Object>>();
        for (int i = 0; i < values.size(); i++) {
            for (var earlier : values.subList(0, i)) {
                pairs.add(List.of(earlier, values.get(i)));
            }
        }
        return pairs;
    }
}
