package dev.cetera.lab.sim.host;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/// The bytes in use in an intact bolt file, as targets for bit flips. Confined to one thread.
final class BoltRegions {
    enum Kind {
        /// The first sector of the newest meta page.
        META,
        /// A page header with its elements, a branch key, or a bucket's entry in the root.
        STRUCTURE,
        /// The key and value of a row in a bucket that has its own pages.
        ROW
    }

    record Region(Kind kind, int offset, int length) {}

    private static final int HEADER_BYTES = 16;
    private static final int ELEMENT_BYTES = 16;
    private static final int BRANCH_PAGE = 1;
    private static final int BUCKET_ELEMENT = 1;
    private static final int META_PAGE_SIZE = 24;
    private static final int META_ROOT = 32;
    private static final int META_TXID = 64;
    private static final int META_BYTES = 512;

    private final ByteBuffer file;
    private final int pageSize;
    private final List<Region> regions = new ArrayList<>();

    BoltRegions(byte[] bytes) {
        file = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        pageSize = file.getInt(META_PAGE_SIZE);
        int meta = file.getLong(META_TXID) > file.getLong(pageSize + META_TXID) ? 0 : pageSize;
        regions.add(new Region(Kind.META, meta, META_BYTES));
        addPage(file.getLong(meta + META_ROOT));
    }

    private void addPage(long id) {
        int page = Math.toIntExact(id * pageSize);
        boolean branch = file.getShort(page + 8) == BRANCH_PAGE;
        int count = Short.toUnsignedInt(file.getShort(page + 10));
        regions.add(new Region(Kind.STRUCTURE, page, HEADER_BYTES + count * ELEMENT_BYTES));
        for (int i = 0; i < count; i++) {
            int element = page + HEADER_BYTES + i * ELEMENT_BYTES;
            if (branch) {
                regions.add(new Region(Kind.STRUCTURE, element + file.getInt(element), file.getInt(element + 4)));
                addPage(file.getLong(element + 8));
            } else {
                addLeafElement(element);
            }
        }
    }

    private void addLeafElement(int element) {
        boolean bucket = file.getInt(element) == BUCKET_ELEMENT;
        int key = element + file.getInt(element + 4);
        int keyBytes = file.getInt(element + 8);
        regions.add(new Region(bucket ? Kind.STRUCTURE : Kind.ROW, key, keyBytes + file.getInt(element + 12)));
        long root = bucket ? file.getLong(key + keyBytes) : 0;
        if (root != 0) {
            addPage(root);
        }
    }

    /// Returns a region. Rows and structure are about equally likely, however many there are of each.
    Region pickRandom(Random random) {
        var kind = random.nextBoolean() ? Kind.ROW : Kind.STRUCTURE;
        var ofKind = regions.stream().filter(region -> region.kind == kind).toList();
        return ofKind.isEmpty() || random.nextInt(10) == 0
                ? regions.getFirst()
                : ofKind.get(random.nextInt(ofKind.size()));
    }
}
