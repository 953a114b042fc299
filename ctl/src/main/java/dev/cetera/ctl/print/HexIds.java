package dev.cetera.ctl.print;

import java.math.BigInteger;

/// Formats lease, member and cluster IDs in hexadecimal as etcdctl does. Stateless.
public final class HexIds {
    private HexIds() {}

    /// `%016x` of a signed ID.
    public static String lease(long id) {
        var digits = Long.toHexString(id);
        // Go writes a negative number with its sign, which counts as a digit.
        if (id < 0) {
            digits = BigInteger.valueOf(id).abs().toString(16);
            return "-" + "0".repeat(Math.max(0, 15 - digits.length())) + digits;
        }
        return "0".repeat(16 - digits.length()) + digits;
    }

    /// `%16x` of an unsigned ID.
    public static String padded(long id) {
        var digits = Long.toHexString(id);
        return " ".repeat(16 - digits.length()) + digits;
    }
}
