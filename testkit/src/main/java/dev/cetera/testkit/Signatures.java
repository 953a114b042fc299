package dev.cetera.testkit;

import static java.lang.reflect.Modifier.ABSTRACT;
import static java.lang.reflect.Modifier.FINAL;
import static java.lang.reflect.Modifier.PROTECTED;
import static java.lang.reflect.Modifier.PUBLIC;
import static java.lang.reflect.Modifier.STATIC;
import static java.util.stream.Collectors.joining;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.ProtocolMessageEnum;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Lists the public and protected API of types, and finds the incompatible changes between two listings.
///
/// A listing has the name of each type on one line, followed by one indented line for each fact about it. Inherited
/// members count as the type's own, so a method may move to a supertype. `abstract` and `final` appear on a method
/// only if users can extend its type.
///
/// Protobuf messages and enums are listed from their descriptors, which determine the accessors and builders, so the
/// listing does not depend on the version of protoc. gRPC's `BlockingV2Stub` classes are omitted, because only recent
/// generators emit them.
public final class Signatures {
    private static final String INDENT = "  ";
    private static final Pattern CETERA_TYPE = Pattern.compile("dev\\.cetera\\.[\\w.$]*\\w");
    private static final Pattern GENERATED = Pattern.compile("dev\\.cetera\\.api\\.\\w+pb\\..*");
    private static final Pattern OBJECT_METHOD =
            Pattern.compile(".* (toString\\(\\)|hashCode\\(\\)|equals\\(java\\.lang\\.Object\\))");

    private Signatures() {}

    /// Lists the roots, their nested types and, transitively, every `dev.cetera` type in their signatures.
    public static List<String> of(Collection<String> roots, ClassLoader loader) throws ReflectiveOperationException {
        var types = new TreeMap<String, Set<String>>();
        var visited = new HashSet<String>();
        var pending = new ArrayDeque<>(roots);
        while (!pending.isEmpty()) {
            var name = pending.remove();
            if (!visited.add(name) || name.endsWith("BlockingV2Stub")) {
                continue;
            }
            var type = Class.forName(name, false, loader);
            boolean generated = GENERATED.matcher(name).matches();
            if (!isVisible(type.getModifiers()) || (generated && name.matches(".*(\\$|Or)Builder"))) {
                continue;
            }
            var facts = generated && !name.contains("Grpc") ? protoFacts(type) : javaFacts(type);
            facts.removeIf(fact -> fact.contains("BlockingV2Stub"));
            types.put(name, facts);
            Stream.of(type.getDeclaredClasses()).forEach(nested -> pending.add(nested.getName()));
            for (var fact : facts) {
                CETERA_TYPE.matcher(fact.split(" = ", 2)[0]).results().forEach(match -> pending.add(match.group()));
            }
        }
        var lines = new ArrayList<String>();
        types.forEach((name, facts) -> {
            lines.add(name);
            var ownPackage = Pattern.quote(name.substring(0, name.lastIndexOf('.') + 1));
            var prefixes = "(" + ownPackage + "|java\\.lang\\.)(?=[A-Z])";
            facts.forEach(fact -> lines.add(INDENT + fact.replaceAll(prefixes, "")));
        });
        return lines;
    }

    /// Returns one message for each change that can break a program written against `released`.
    public static List<String> breakingChanges(List<String> released, List<String> current) {
        var currentTypes = parse(current);
        var changes = new ArrayList<String>();
        parse(released).forEach((type, releasedFacts) -> {
            var currentFacts = currentTypes.get(type);
            if (currentFacts == null) {
                changes.add(type + ": removed");
                return;
            }
            releasedFacts.stream()
                    .filter(fact -> widenings(fact).noneMatch(currentFacts::contains))
                    .forEach(fact -> changes.add(type + ": removed or changed: " + fact));
            if (releasedFacts.contains("extensible")) {
                currentFacts.stream()
                        .filter(fact -> fact.contains(" abstract "))
                        .filter(fact -> releasedFacts.stream()
                                .flatMap(Signatures::widenings)
                                .noneMatch(fact::equals))
                        .forEach(fact -> changes.add(type + ": new abstract method: " + fact));
            }
        });
        return changes;
    }

    /// Returns a fact and the variants of it that restrict users less.
    private static Stream<String> widenings(String fact) {
        return Stream.of(fact, fact.replaceFirst("^protected ", "public "))
                .flatMap(variant -> Stream.of(variant, variant.replaceFirst(" (abstract|final) ", " ")));
    }

    private static Map<String, Set<String>> parse(List<String> lines) {
        var types = new TreeMap<String, Set<String>>();
        Set<String> facts = new TreeSet<>();
        for (var line : lines) {
            if (line.startsWith(INDENT)) {
                facts.add(line.substring(INDENT.length()));
            } else {
                facts = types.computeIfAbsent(line, _ -> new TreeSet<>());
            }
        }
        return types;
    }

    private static Set<String> protoFacts(Class<?> type) throws ReflectiveOperationException {
        var facts = new TreeSet<String>();
        if (Message.class.isAssignableFrom(type)) {
            var message = (Descriptor) type.getMethod("getDescriptor").invoke(null);
            facts.add("message " + message.getFullName());
            for (var field : message.getFields()) {
                var kind = switch (field.getType()) {
                    case MESSAGE -> field.getMessageType().getFullName();
                    case ENUM -> field.getEnumType().getFullName();
                    default -> field.getType().name().toLowerCase(Locale.ROOT);
                };
                var oneof = field.getContainingOneof();
                facts.add((field.isRepeated() ? "repeated " : "") + kind + " " + field.getName() + " = "
                        + field.getNumber() + (oneof == null ? "" : " in " + oneof.getName()));
            }
        } else if (ProtocolMessageEnum.class.isAssignableFrom(type)) {
            var values = (EnumDescriptor) type.getMethod("getDescriptor").invoke(null);
            values.getValues().forEach(value -> facts.add(value.getName() + " = " + value.getNumber()));
        }
        return facts;
    }

    private static Set<String> javaFacts(Class<?> type) throws ReflectiveOperationException {
        var facts = new TreeSet<String>();
        var constructors = Stream.of(type.getDeclaredConstructors())
                .filter(constructor -> isVisible(constructor.getModifiers()))
                .toList();
        boolean extensible = !type.isSealed()
                && !Modifier.isFinal(type.getModifiers())
                && (type.isInterface() || !constructors.isEmpty());
        var kind = type.isInterface() ? " interface" : " class";
        facts.add(Modifier.toString(type.getModifiers() & (PUBLIC | PROTECTED | STATIC))
                + kind
                + typeParameters(type.getTypeParameters()));
        if (extensible) {
            facts.add("extensible");
        }
        if (!constructors.isEmpty() && !Modifier.isAbstract(type.getModifiers())) {
            facts.add("instantiable");
        }
        constructors.forEach(constructor -> facts.add(signature(constructor, 0, "new")));

        var methods = new ArrayList<>(List.of(type.getMethods()));
        for (var supertype : hierarchy(type, facts)) {
            if (!isCeteraType(supertype)) {
                continue;
            }
            for (var method : supertype.getDeclaredMethods()) {
                if (Modifier.isProtected(method.getModifiers())
                        && extensible
                        && methods.stream().noneMatch(existing -> overrides(existing, method))) {
                    methods.add(method);
                }
            }
            for (var field : supertype.getDeclaredFields()) {
                int modifiers = field.getModifiers() & (PUBLIC | PROTECTED | STATIC | FINAL);
                if (field.isEnumConstant()) {
                    facts.add("constant " + field.getName());
                } else if (isVisible(modifiers)) {
                    var fact = Modifier.toString(modifiers) + " "
                            + field.getGenericType().getTypeName() + " " + field.getName();
                    if (Modifier.isStatic(modifiers)
                            && Modifier.isFinal(modifiers)
                            && (field.getType().isPrimitive() || field.getType() == String.class)) {
                        field.setAccessible(true);
                        fact += " = " + String.valueOf(field.get(null)).replace("\n", "\\n");
                    }
                    facts.add(fact);
                }
            }
        }
        for (var method : methods) {
            boolean required = extensible && Modifier.isAbstract(method.getModifiers());
            // javac adds a bridge for each public method that is inherited from a package-private class.
            boolean redundant = method.isBridge()
                    && methods.stream()
                            .anyMatch(other ->
                                    !other.isBridge() && other.getName().equals(method.getName()));
            if (!redundant && (required || isCeteraType(method.getDeclaringClass()))) {
                var name = method.getGenericReturnType().getTypeName() + " " + method.getName();
                facts.add(signature(method, extensible ? ABSTRACT | FINAL : 0, name));
            }
        }
        facts.removeIf(OBJECT_METHOD.asMatchPredicate());
        return facts;
    }

    /// Returns a type and all its supertypes, and adds a fact for each supertype that users can name.
    private static List<Class<?>> hierarchy(Class<?> type, Set<String> facts) {
        var types = new ArrayList<Class<?>>(List.of(type));
        var rawSupertypes = new ArrayList<Class<?>>(List.of(type.getInterfaces()));
        var genericSupertypes = new ArrayList<Type>(List.of(type.getGenericInterfaces()));
        if (type.getSuperclass() != null && type.getSuperclass() != Object.class) {
            rawSupertypes.add(type.getSuperclass());
            genericSupertypes.add(type.getGenericSuperclass());
        }
        for (int i = 0; i < rawSupertypes.size(); i++) {
            var parent = rawSupertypes.get(i);
            if (isVisible(parent.getModifiers())) {
                facts.add("extends " + genericSupertypes.get(i).getTypeName());
            }
            // The ancestors of a library's class are the library's concern.
            types.addAll(isCeteraType(parent) ? hierarchy(parent, facts) : List.of(parent));
        }
        return types;
    }

    private static String signature(Executable member, int moreModifiers, String name) {
        var parameters = Stream.of(member.getGenericParameterTypes())
                .map(Type::getTypeName)
                .collect(joining(", "));
        var checkedExceptions = Stream.of(member.getExceptionTypes())
                .filter(thrown ->
                        !RuntimeException.class.isAssignableFrom(thrown) && !Error.class.isAssignableFrom(thrown))
                .map(Class::getName)
                .sorted()
                .collect(joining(", "));
        return Modifier.toString(member.getModifiers() & (PUBLIC | PROTECTED | STATIC | moreModifiers))
                + typeParameters(member.getTypeParameters())
                + " " + name + "(" + (member.isVarArgs() ? parameters.replaceFirst("\\[]$", "...") : parameters) + ")"
                + (checkedExceptions.isEmpty() ? "" : " throws " + checkedExceptions);
    }

    private static String typeParameters(TypeVariable<?>[] variables) {
        return variables.length == 0
                ? ""
                : Stream.of(variables)
                        .map(variable -> variable.getName() + " extends "
                                + Stream.of(variable.getBounds())
                                        .map(Type::getTypeName)
                                        .collect(joining(" & ")))
                        .collect(joining(", ", " <", ">"));
    }

    private static boolean overrides(Method method, Method inherited) {
        return method.getName().equals(inherited.getName())
                && Arrays.equals(method.getParameterTypes(), inherited.getParameterTypes());
    }

    private static boolean isCeteraType(Class<?> type) {
        return type.getName().startsWith("dev.cetera.");
    }

    private static boolean isVisible(int modifiers) {
        return (modifiers & (PUBLIC | PROTECTED)) != 0;
    }
}
