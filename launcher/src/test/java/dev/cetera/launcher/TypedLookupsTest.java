package dev.cetera.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.config.MemberSetting;
import dev.cetera.config.Settings;
import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeModel;
import java.lang.classfile.Instruction;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The server program reads settings by typed constants. In class files, a string constant counts as a literal too.
class TypedLookupsTest {
    @ParameterizedTest
    @ValueSource(strings = {"server", "proxy", "launcher"})
    void noSettingIsLookedUpByALiteral(String module) throws IOException {
        var lookups = new ArrayList<String>();
        try (var files = Files.walk(Path.of("..", module, "target/classes"))) {
            var classes =
                    files.filter(file -> file.toString().endsWith(".class")).toList();
            assertThat(classes).isNotEmpty();
            for (var file : classes) {
                lookups.addAll(literalLookups(file));
            }
        }
        assertThat(lookups)
                .as("use MemberSetting, ProxySetting, TlsSide or FeatureGate")
                .isEmpty();
    }

    @Test
    void scanDetectsASettingLookedUpByName() throws IOException {
        long typed = Settings.DEFAULTS.get(MemberSetting.MAX_LEARNERS);
        assertThat(Settings.DEFAULTS.number("max-learners")).isEqualTo(typed);

        assertThat(literalLookups(Path.of("target/test-classes/dev/cetera/launcher/TypedLookupsTest.class")))
                .containsExactly("TypedLookupsTest.class: number(max-learners)");
    }

    private static List<String> literalLookups(Path file) throws IOException {
        var lookups = new ArrayList<String>();
        for (var method : ClassFile.of().parse(file).methods()) {
            var code = method.code().stream()
                    .flatMap(CodeModel::elementStream)
                    .filter(Instruction.class::isInstance)
                    .toList();
            for (int i = 1; i < code.size(); i++) {
                if (code.get(i) instanceof InvokeInstruction call
                        && call.owner().asInternalName().equals("dev/cetera/config/Settings")
                        && call.type().stringValue().startsWith("(Ljava/lang/String;)")
                        && code.get(i - 1) instanceof ConstantInstruction literal) {
                    lookups.add(file.getFileName() + ": " + call.name().stringValue() + "(" + literal.constantValue()
                            + ")");
                }
            }
        }
        return lookups;
    }
}
