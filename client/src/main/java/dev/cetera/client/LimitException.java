package dev.cetera.client;

/// A request or response exceeded this client's message size limit.
public final class LimitException extends EtcdException {
    private static final long serialVersionUID = 1;

    LimitException(String text, Fate fate) {
        super(Code.RESOURCE_EXHAUSTED, text, fate);
    }
}
