package dev.cetera.lab.failover;

import java.util.Locale;

/// The spelling of constants in options and reports. Stateless.
final class Labels {
    private Labels() {}

    static String of(Enum<?> constant) {
        return constant.name()
                .toLowerCase(Locale.ROOT)
                .replaceAll("(?<=\\d)_", ".")
                .replace('_', '-');
    }
}
