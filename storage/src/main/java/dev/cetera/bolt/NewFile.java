package dev.cetera.bolt;

import dev.cetera.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/// Initializes an empty bolt file, which has four pages: two meta pages, an empty freelist and an empty leaf.
final class NewFile {
    private static final int INITIAL_PAGES = 4;
    private static final int FREELIST_PAGE_ID = 2;
    private static final int ROOT_PAGE_ID = 3;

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
        var contents = new byte[image.length];
        file.read(ByteBuffer.wrap(contents), 0);
        for (int i = 0; i < image.length; i++) {
            if (contents[i] != 0 && contents[i] != image[i]) {
                return true;
            }
        }
        return false;
    }

    private static byte[] image(int pageSize) {
        var image = ByteBuffer.allocate(INITIAL_PAGES * pageSize).order(ByteOrder.LITTLE_ENDIAN);
        for (int i = 0; i < Pages.FIRST_DATA_PAGE; i++) {
            new Meta(
                            pageSize,
                            ROOT_PAGE_ID,
                            0,
                            FREELIST_PAGE_ID,
                            INITIAL_PAGES,
                            i,
                            Meta.NO_ANNOTATION,
                            PageMap.Link.NONE)
                    .encode(image.slice(i * pageSize, pageSize), i);
        }
        image.putLong(FREELIST_PAGE_ID * pageSize, FREELIST_PAGE_ID)
                .putShort(FREELIST_PAGE_ID * pageSize + 8, Page.FREELIST);
        image.putLong(ROOT_PAGE_ID * pageSize, ROOT_PAGE_ID).putShort(ROOT_PAGE_ID * pageSize + 8, Page.LEAF);
        return image.array();
    }
}
