package dev.cetera.wal;

import java.util.zip.CRC32C;

/// A CRC-32C that can resume from a stored value. Confined to one thread.
///
/// The JDK's [CRC32C] is hardware-accelerated but always starts at 0. Processing a 32-bit word is a bijection on the
/// register, so four bytes can bring it to any value. This class computes those bytes and feeds them in first.
final class RunningCrc {
    /// The reflected Castagnoli polynomial. Its top bit is set, which makes each step reversible.
    private static final int POLYNOMIAL = 0x82F63B78;

    private final CRC32C crc = new CRC32C();

    RunningCrc(int value) {
        restart(value);
    }

    void restart(int value) {
        crc.reset();
        if (value == 0) {
            return;
        }
        int register = ~value;
        for (int bit = 0; bit < 32; bit++) {
            register = register < 0 ? (register ^ POLYNOMIAL) << 1 | 1 : register << 1;
        }
        int word = ~register;
        crc.update(word);
        crc.update(word >>> 8);
        crc.update(word >>> 16);
        crc.update(word >>> 24);
    }

    void update(byte[] bytes, int offset, int length) {
        crc.update(bytes, offset, length);
    }

    int value() {
        return (int) crc.getValue();
    }
}
