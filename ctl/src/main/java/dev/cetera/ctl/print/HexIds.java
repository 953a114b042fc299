package dev.cetera.ctl.print;

import java.math.BigInteger;

/// Formats lease, member and cluster IDs in hexadecimal as etcdctl does. Stateless.
public final class HexIds {
    private HexIds() {}

    /// Formats a signed ID like Go's `%016x`.
    public static String lease(long id) {
        var digits = Long.toHexString(id);
        // Go prints a negative number with a sign, which counts toward the width.
        if (id < 0) {
            digits = BigInteger.valueOf(id).abs().toString(16);
            return "-" + "0".repeat(Math.max(0, 15 - digits.length())) + digits;
        }
        return "0".repeat(16 - digits.length()) + digits;
    }

    /// Formats an unsigned ID like Go's `%16x`.
    public static String padded(long id) {
        var digits = Long.toHexString(id);
        return " ".repeat(16 - digits.length()) + digits;
    }
}
