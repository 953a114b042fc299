package dev.cetera.lease;

import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.function.Function;

/// Iterates over sorted keys, holding one page of them. Confined to one thread.
public final class PagedKeys implements Iterator<byte[]> {
    private final Function<byte[], List<byte[]>> pageFrom;
    private List<byte[]> page;
    private int position;

    /// @param pageFrom returns the first keys at or after a key, and none only at the end
    public PagedKeys(Function<byte[], List<byte[]>> pageFrom) {
        this.pageFrom = pageFrom;
        this.page = pageFrom.apply(new byte[0]);
    }

    @Override
    public boolean hasNext() {
        if (position == page.size() && position > 0) {
            var last = page.getLast();
            page = pageFrom.apply(Arrays.copyOf(last, last.length + 1));
            position = 0;
        }
        return position < page.size();
    }

    @Override
    public byte[] next() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        return page.get(position++);
    }
}
