package dev.cetera.lab.fuzz;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Random;

/// Mutates the page headers, elements and child pointers of a bolt file, and repairs the checksums of its two meta
/// pages.
///
/// ```
/// header   id u64 | flags u16 | count u16 | overflow u32
/// element  leaf: flags u32 | pos u32 | key u32 | value u32      branch: pos u32 | key u32 | child u64
/// meta     header | magic u32 | version u32 | page size u32 | flags u32 | root u64 | sequence u64 | freelist u64
///          | high water u64 | txid u64 | FNV-1a u64
/// ```
final class BoltPages {
    private static final int HEADER_BYTES = 16;
    private static final int ELEMENT_BYTES = 16;
    private static final int META_END = 80;

    private BoltPages() {}

    static final Mutation MUTATION = (input, random) -> {
        int pageSize = pageSize(input);
        int pages = input.length / pageSize;
        if (pages < 3) {
            return Havoc.INSTANCE.apply(input, random);
        }
        byte[] mutated = input.clone();
        var file = ByteBuffer.wrap(mutated).order(ByteOrder.LITTLE_ENDIAN);
        int page = random.nextInt(8) == 0 ? random.nextInt(2) : 2 + random.nextInt(pages - 2);
        int pageOffset = page * pageSize;
        if (page < 2) {
            mutateMeta(file, pageOffset, pages, random);
            return mutated;
        }
        switch (random.nextInt(8)) {
            case 0 -> copy(mutated, pageOffset, random.nextInt(pages) * pageSize, pageSize, 0);
            case 1 -> {
                // Keep the page ID, and copy the rest from another page.
                copy(mutated, pageOffset, random.nextInt(pages) * pageSize, pageSize, 8);
            }
            case 2 -> mutateHeader(file, pageOffset, random);
            case 3, 4, 5 -> mutateElement(file, pageOffset, pageSize, pages, random);
            case 6 -> {
                int offset = pageOffset + HEADER_BYTES + random.nextInt(pageSize - HEADER_BYTES);
                mutated[offset] = (byte) random.nextInt();
            }
            default -> {
                int offset = pageOffset + HEADER_BYTES + random.nextInt((pageSize - HEADER_BYTES) / 8) * 8;
                file.putLong(offset, random.nextBoolean() ? random.nextInt(pages) : Havoc.extremeValue(random));
            }
        }
        return mutated;
    };

    private static int pageSize(byte[] input) {
        if (input.length >= META_END) {
            int size = ByteBuffer.wrap(input).order(ByteOrder.LITTLE_ENDIAN).getInt(24);
            if (size >= 1024 && size <= 65536 && Integer.bitCount(size) == 1) {
                return size;
            }
        }
        return 4096;
    }

    private static void copy(byte[] file, int to, int from, int pageSize, int skippedBytes) {
        System.arraycopy(
                Arrays.copyOfRange(file, from + skippedBytes, from + pageSize),
                0,
                file,
                to + skippedBytes,
                pageSize - skippedBytes);
    }

    private static void mutateMeta(ByteBuffer file, int pageOffset, int pages, Random random) {
        switch (random.nextInt(7)) {
            case 0 ->
                file.putInt(pageOffset + 24, random.nextBoolean() ? 1024 << random.nextInt(15) : random.nextInt());
            case 1 -> file.putLong(pageOffset + 32, random.nextInt(pages + 2));
            case 2 -> file.putLong(pageOffset + 48, random.nextBoolean() ? -1 : random.nextInt(pages + 2));
            case 3 -> file.putLong(pageOffset + 56, random.nextInt(pages + 4));
            case 4 -> file.putLong(pageOffset + 56, Havoc.extremeValue(random));
            case 5 -> file.putLong(pageOffset + 64, Havoc.extremeValue(random));
            default -> file.putLong(pageOffset + 32 + 8 * random.nextInt(5), Havoc.extremeValue(random));
        }
    }

    private static void mutateHeader(ByteBuffer file, int pageOffset, Random random) {
        switch (random.nextInt(4)) {
            case 0 -> file.putLong(pageOffset, Havoc.extremeValue(random));
            case 1 -> file.putShort(pageOffset + 8, (short) (1 << random.nextInt(6)));
            case 2 -> file.putShort(pageOffset + 10, (short) random.nextInt(random.nextBoolean() ? 0x10000 : 300));
            default ->
                file.putInt(
                        pageOffset + 12, random.nextBoolean() ? random.nextInt(4) : (int) Havoc.extremeValue(random));
        }
    }

    private static void mutateElement(ByteBuffer file, int pageOffset, int pageSize, int pages, Random random) {
        int count = Math.min(file.getShort(pageOffset + 10) & 0xffff, (pageSize - HEADER_BYTES) / ELEMENT_BYTES);
        if (count == 0) {
            mutateHeader(file, pageOffset, random);
            return;
        }
        int elementOffset = pageOffset + HEADER_BYTES + ELEMENT_BYTES * random.nextInt(count);
        boolean leaf = file.getShort(pageOffset + 8) == 2;
        int field = random.nextInt(4);
        if (leaf && field == 0) {
            file.putInt(elementOffset, random.nextInt(3));
        } else if (!leaf && field >= 2) {
            file.putLong(elementOffset + 8, random.nextInt(pages + 1));
        } else if (random.nextBoolean()) {
            int otherOffset = pageOffset + HEADER_BYTES + ELEMENT_BYTES * random.nextInt(count);
            int shift = (otherOffset - elementOffset) * random.nextInt(2);
            file.putInt(elementOffset + 4 * field, file.getInt(otherOffset + 4 * field) + shift);
        } else {
            file.putInt(
                    elementOffset + 4 * field,
                    random.nextBoolean() ? random.nextInt(pageSize) : (int) Havoc.extremeValue(random));
        }
    }

    /// Returns a copy with both meta page checksums recomputed.
    static byte[] repair(byte[] input) {
        byte[] repaired = input.clone();
        var file = ByteBuffer.wrap(repaired).order(ByteOrder.LITTLE_ENDIAN);
        for (int pageOffset : new int[] {0, pageSize(input)}) {
            if (pageOffset + META_END <= repaired.length) {
                long hash = 0xcbf29ce484222325L;
                for (int i = pageOffset + 16; i < pageOffset + 72; i++) {
                    hash = (hash ^ (repaired[i] & 0xff)) * 0x100000001b3L;
                }
                file.putLong(pageOffset + 72, hash);
            }
        }
        return repaired;
    }
}
