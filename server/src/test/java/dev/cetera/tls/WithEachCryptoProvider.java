package dev.cetera.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.crypto.NativeCrypto;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.security.GeneralSecurityException;
import java.security.Security;
import java.security.Signature;
import java.util.stream.Stream;
import org.junit.jupiter.api.ClassTemplate;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.AfterClassTemplateInvocationCallback;
import org.junit.jupiter.api.extension.BeforeClassTemplateInvocationCallback;
import org.junit.jupiter.api.extension.ClassTemplateInvocationContext;
import org.junit.jupiter.api.extension.ClassTemplateInvocationContextProvider;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.parallel.Isolated;

/// Runs a test class with the JDK's security providers, and on Linux again with [NativeCrypto].
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ClassTemplate
@Isolated
@ExtendWith(WithEachCryptoProvider.Providers.class)
public @interface WithEachCryptoProvider {
    /// Names each invocation after the provider that must compute its signatures.
    final class Providers
            implements ClassTemplateInvocationContextProvider,
                    BeforeClassTemplateInvocationCallback,
                    AfterClassTemplateInvocationCallback {
        private static final String JDK = "SunEC";
        private static final String NATIVE = "AmazonCorrettoCryptoProvider";

        private record Invocation(String provider) implements ClassTemplateInvocationContext {
            @Override
            public String getDisplayName(int index) {
                return provider;
            }
        }

        @Override
        public boolean supportsClassTemplate(ExtensionContext context) {
            return true;
        }

        @Override
        public Stream<ClassTemplateInvocationContext> provideClassTemplateInvocationContexts(ExtensionContext context) {
            return (OS.LINUX.isCurrentOs() ? Stream.of(JDK, NATIVE) : Stream.of(JDK)).map(Invocation::new);
        }

        @Override
        public void beforeClassTemplateInvocation(ExtensionContext context) throws GeneralSecurityException {
            Security.removeProvider(NativeCrypto.PROVIDER_NAME);
            if (context.getDisplayName().equals(NATIVE)) {
                assertThat(NativeCrypto.install(NativeCrypto.Scope.SIGNATURES_AND_CIPHER))
                        .isEmpty();
            }
            assertProviderOf(context);
        }

        /// The assertion shows that the embedded members of a test have left the providers alone.
        @Override
        public void afterClassTemplateInvocation(ExtensionContext context) throws GeneralSecurityException {
            try {
                assertProviderOf(context);
            } finally {
                Security.removeProvider(NativeCrypto.PROVIDER_NAME);
            }
        }

        private static void assertProviderOf(ExtensionContext context) throws GeneralSecurityException {
            assertThat(Signature.getInstance("SHA256withECDSA").getProvider().getName())
                    .isEqualTo(context.getDisplayName());
        }
    }
}
