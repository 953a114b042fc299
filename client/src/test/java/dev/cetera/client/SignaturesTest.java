package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.concurrency.Session;
import dev.cetera.client.leasing.Leasing;
import dev.cetera.client.mirror.Mirror;
import dev.cetera.client.namespace.Namespace;
import dev.cetera.client.naming.NamedServices;
import dev.cetera.client.naming.Naming;
import dev.cetera.client.ordering.OrderedKV;
import java.io.IOException;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// The public API exposes no types of the client's dependencies.
class SignaturesTest {
    private static final List<Class<?>> ONE_CLASS_PER_PACKAGE = List.of(
            Client.class, Session.class, Leasing.class, Mirror.class, Namespace.class, OrderedKV.class, Naming.class);
    private static final List<Class<?>> GRPC_INTEGRATION_POINTS = List.of(Stubs.class, NamedServices.class);

    @Test
    void onlyGrpcIntegrationPointsExposeLibraryTypes() throws Exception {
        var violations = new ArrayList<String>();
        int classCount = 0;
        for (var sampleClass : ONE_CLASS_PER_PACKAGE) {
            for (var type : publicClassesInPackageOf(sampleClass)) {
                classCount++;
                if (!GRPC_INTEGRATION_POINTS.contains(type)) {
                    exposedMembers(type)
                            .filter(member -> signatureTypes(member).anyMatch(SignaturesTest::isLibraryType))
                            .forEach(member -> violations.add(member.toString()));
                }
            }
        }
        assertThat(violations).isEmpty();
        assertThat(classCount).isGreaterThan(50);
    }

    private static Stream<Member> exposedMembers(Class<?> type) {
        return Stream.<Member[]>of(type.getDeclaredMethods(), type.getDeclaredConstructors(), type.getDeclaredFields())
                .flatMap(Stream::of)
                .filter(member -> (member.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0);
    }

    private static Stream<Class<?>> signatureTypes(Member member) {
        if (member instanceof Field field) {
            return Stream.of(field.getType());
        }
        var parameterTypes = Stream.of(((Executable) member).getParameterTypes());
        return member instanceof Method method
                ? Stream.concat(parameterTypes, Stream.of(method.getReturnType()))
                : parameterTypes;
    }

    private static boolean isLibraryType(Class<?> type) {
        var elementType = type.isArray() ? type.getComponentType() : type;
        var name = elementType.getName();
        return !elementType.isPrimitive()
                && !name.startsWith("java.")
                && !name.startsWith("javax.net.ssl.")
                && !name.matches("dev\\.cetera\\.client\\.(?!(call|raw|transport)\\.).*")
                && !name.equals("dev.cetera.api.Refusal");
    }

    private static List<Class<?>> publicClassesInPackageOf(Class<?> sampleClass)
            throws IOException, URISyntaxException, ClassNotFoundException {
        var root = Path.of(
                sampleClass.getProtectionDomain().getCodeSource().getLocation().toURI());
        var folder = root.resolve(sampleClass.getPackageName().replace('.', '/'));
        var classes = new ArrayList<Class<?>>();
        try (var files = Files.list(folder)) {
            for (var file : files.map(path -> path.getFileName().toString()).toList()) {
                if (file.endsWith(".class") && !file.equals("package-info.class")) {
                    var type = Class.forName(sampleClass.getPackageName() + "." + file.substring(0, file.length() - 6));
                    if (isPublic(type)) {
                        classes.add(type);
                    }
                }
            }
        }
        return classes;
    }

    private static boolean isPublic(Class<?> type) {
        for (Class<?> enclosing = type; enclosing != null; enclosing = enclosing.getEnclosingClass()) {
            if (!Modifier.isPublic(enclosing.getModifiers())) {
                return false;
            }
        }
        return true;
    }
}
