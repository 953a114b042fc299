package dev.cetera.lab.fuzz.planted;

import java.nio.ByteBuffer;

/// Fails for one of the 2^64 values of its first eight bytes, which blind mutation cannot find. Stateless.
public final class PlantedParser {
    public static final long TRIGGER = 0x5eed_c0de_1234_abcdL;

    private PlantedParser() {}

    public static String parse(byte[] input) {
        if (input.length >= Long.BYTES && ByteBuffer.wrap(input).getLong() == TRIGGER) {
            throw new IllegalStateException("planted");
        }
        return "valid";
    }
}
