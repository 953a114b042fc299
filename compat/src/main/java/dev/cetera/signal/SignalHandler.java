package dev.cetera.signal;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.Optional;

/// What the JVM does on a signal. This wraps `sun.misc.SignalHandler` by reflection, because a direct reference causes
/// a compiler warning that cannot be suppressed. Immutable.
public final class SignalHandler {
    private static final Class<?> SIGNAL_TYPE;
    private static final Class<?> HANDLER_TYPE;
    private static final Object IGNORE;

    /// The default action of the operating system.
    public static final SignalHandler DEFAULT;

    static {
        try {
            SIGNAL_TYPE = Class.forName("sun.misc.Signal");
            HANDLER_TYPE = Class.forName("sun.misc.SignalHandler");
            IGNORE = Objects.requireNonNull(HANDLER_TYPE.getField("SIG_IGN").get(null));
            DEFAULT = new SignalHandler(
                    Objects.requireNonNull(HANDLER_TYPE.getField("SIG_DFL").get(null)));
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("the module jdk.unsupported is missing", e);
        }
    }

    private final Object handler;

    private SignalHandler(Object handler) {
        this.handler = handler;
    }

    /// Returns a handler that runs an action on a new thread.
    public static SignalHandler of(Runnable action) {
        InvocationHandler dispatch = (_, method, arguments) -> {
            if (method.getDeclaringClass() == Object.class) {
                return method.invoke(action, arguments);
            }
            action.run();
            return null;
        };
        return new SignalHandler(
                Proxy.newProxyInstance(SignalHandler.class.getClassLoader(), new Class<?>[] {HANDLER_TYPE}, dispatch));
    }

    /// Returns whether the signal is ignored, as SIGINT is in a script's background job.
    public boolean isIgnore() {
        return IGNORE.equals(handler);
    }

    /// Installs this handler, unless the signal [is ignored][#isIgnore].
    ///
    /// @param signal a name such as `TERM`
    /// @return the previous handler, or nothing if the JVM leaves this signal alone, as it does with `-Xrs`
    public Optional<SignalHandler> install(String signal) {
        try {
            var previous = SIGNAL_TYPE
                    .getMethod("handle", SIGNAL_TYPE, HANDLER_TYPE)
                    .invoke(null, SIGNAL_TYPE.getConstructor(String.class).newInstance(signal), handler);
            return Optional.of(new SignalHandler(Objects.requireNonNull(previous)));
        } catch (InvocationTargetException _) {
            return Optional.empty();
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("sun.misc.Signal has changed", e);
        }
    }
}
