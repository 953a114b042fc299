package dev.cetera.bolt;

import dev.cetera.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/// Initializes an empty bolt file, which has four pages: two meta pages, an empty freelist and an empty leaf.
final class NewFile {
    private static final int PAGES = 4;
    private static final int FREELIST = 2;
    private static final int ROOT = 3;

    private NewFile() {}

    /// Writes the initial pages unless the file has ever held a commit. Pages from an earlier attempt are rewritten
    /// even if they look complete, because after a failed sync only data that is written again reaches the disk.
    static void createUnlessUsed(DiskFile file, int pageSize) throws IOException {
        var image = image(pageSize);
        if (file.size() > image.length || isUsed(file, image)) {
            return;
        }
        var direct = ByteBuffer.allocateDirect(image.length).put(image).flip();
        file.write(direct, 0);
        file.sync();
    }

    /// Returns whether the file has a nonzero byte that differs from the initial image.
    private static boolean isUsed(DiskFile file, byte[] image) throws IOException {
        var found = new byte[image.length];
        file.read(ByteBuffer.wrap(found), 0);
        for (int i = 0; i < image.length; i++) {
            if (found[i] != 0 && found[i] != image[i]) {
                return true;
            }
        }
        return false;
    }

    private static byte[] image(int pageSize) {
        var image = ByteBuffer.allocate(PAGES * pageSize).order(ByteOrder.LITTLE_ENDIAN);
        for (int i = 0; i < Pages.FIRST; i++) {
            new Meta(pageSize, ROOT, 0, FREELIST, PAGES, i, Meta.NO_ANNOTATION, PageMap.Link.NONE)
                    .encode(image.slice(i * pageSize, pageSize), i);
        }
        image.putLong(FREELIST * pageSize, FREELIST).putShort(FREELIST * pageSize + 8, Page.FREELIST);
        image.putLong(ROOT * pageSize, ROOT).putShort(ROOT * pageSize + 8, Page.LEAF);
        return image.array();
    }
}
