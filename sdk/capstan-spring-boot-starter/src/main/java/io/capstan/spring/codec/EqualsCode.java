package io.capstan.spring.codec;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.Label;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;
import org.springframework.util.ClassUtils;

/**
 * An analysis of the bytecode of a class's {@code equals}, including the methods of the class that
 * it calls. Any instruction that is not known to compare a field with the same field of the other
 * object makes the method {@link Kind#COMPUTED}.
 *
 * @param fields the names of the fields that the method reads, or null if it may read any
 */
record EqualsCode(Kind kind, @Nullable Set<String> fields, Hash hash) {
  /** The inputs of {@code hashCode}. Enums and classes have different hashes in each JVM. */
  enum Hash {
    /** Only numbers and strings. */
    VALUES,
    /** The hash codes of other objects. */
    OBJECTS,
    /** The hash code of a class, or nothing at all. */
    USELESS
  }

  enum Kind {
    /** The method that the compiler generates for a record. */
    GENERATED,
    /** A comparison of fields, perhaps without regard to case, padding or a decimal's scale. */
    FIELDS,
    /** Like {@link #FIELDS}, but accepts any class that has a certain abstract supertype. */
    FIELDS_OF_ANY_CLASS,
    /** Anything else. Only {@code hashCode} tells which objects may be equal. */
    COMPUTED
  }

  private static final ClassValue<EqualsCode> OF_CLASS =
      new ClassValue<>() {
        @Override
        protected EqualsCode computeValue(Class<?> type) {
          var equals = new Reader(type);
          equals.read(type, "equals", "(Ljava/lang/Object;)Z");
          var hash = new Reader(type);
          hash.read(type, "hashCode", "()I");
          Kind kind = equals.kind();
          boolean readsAny = equals.reflects || kind == Kind.COMPUTED || kind == Kind.GENERATED;
          return new EqualsCode(kind, readsAny ? null : Set.copyOf(equals.loads), hash.hash());
        }
      };

  static EqualsCode of(Class<?> type) {
    return OF_CLASS.get(type);
  }

  boolean mayRead(String field) {
    return fields == null || fields.contains(field);
  }

  private static final class Reader extends MethodVisitor {
    private static final Pattern COMPARISON =
        Pattern.compile(
            """
            .*\\.equals\\(Ljava/lang/Object;\\)Z
            | java/util/(Objects|Arrays)\\.(equals|deepEquals)\\(.*
            | java/lang/(Float|Double|Long|Integer|Boolean)\\.compare\\(.*
            | java/(lang/String|math/BigDecimal)\\.(compareTo|(equals|compareTo)IgnoreCase)\\(.*
            | (kotlin/jvm/internal/Intrinsics\\.areEqual|com/google/common/base/Objects\\.equal)\\(.*
            | java/(util/UUID|time/(Instant|LocalDate|LocalDateTime))\\.(compareTo|isEqual)\\(.*
            | scala/runtime/BoxesRunTime\\.equals\\(.*
            | org/springframework/util/ObjectUtils\\.nullSafeEquals\\(.*
            | org/apache/commons/lang3?/(.*EqualsBuilder\\.append|StringUtils\\.equals(IgnoreCase)?)\\(.*
            """,
            Pattern.COMMENTS);

    /** The calls that lose nothing of a value, or only what {@link KeyFields} normalizes. */
    private static final Pattern HARMLESS =
        Pattern.compile(
            """
            java/lang/String\\.(toLowerCase|toUpperCase|trim|strip)\\(.*
            | java/math/BigDecimal\\.stripTrailingZeros\\(.*
            | java/lang/(Float\\.floatToIntBits|Double\\.doubleToLongBits)\\(.*
            | java/lang/\\w+\\.valueOf\\([ZBCSIJFD]\\).*
            | java/lang/(Long\\.long|Integer\\.int|Boolean\\.boolean|Double\\.double)Value\\(.*
            | java/util/Objects\\.(requireNonNull|isNull|nonNull)\\(.*
            | kotlin/jvm/internal/Intrinsics\\.check.*
            | org/hibernate/proxy/.*
            | org/apache/commons/lang3?/.*EqualsBuilder\\.(<init>|appendSuper|isEquals)\\(.*
            """,
            Pattern.COMMENTS);

    private static final Pattern VALUE_CALL =
        Pattern.compile("java/(lang/(String|Long|Integer|Double|Float|Math)|math/\\w+)\\..*");

    private final Class<?> type;
    private final List<String> loads = new ArrayList<>();
    private final Deque<String> calls = new ArrayDeque<>();
    private boolean computes;
    private boolean generated;
    private boolean reflects;
    private boolean usesClass;
    private boolean acceptsAbstractType;
    private boolean hashesClass;
    private boolean hashesObjects;

    Reader(Class<?> type) {
      super(SpringAsmInfo.ASM_VERSION);
      this.type = type;
    }

    Kind kind() {
      if (generated || computes) {
        return generated ? Kind.GENERATED : Kind.COMPUTED;
      }
      return acceptsAbstractType && !usesClass ? Kind.FIELDS_OF_ANY_CLASS : Kind.FIELDS;
    }

    Hash hash() {
      if (hashesClass || (loads.isEmpty() && !computes)) {
        return Hash.USELESS;
      }
      return hashesObjects || loads.isEmpty() ? Hash.OBJECTS : Hash.VALUES;
    }

    /** Visits the method that a class declares or inherits. */
    void read(Class<?> from, String name, String descriptor) {
      String call = from.getName() + name + descriptor;
      boolean found = false;
      if (!calls.contains(call)) {
        calls.push(call);
        for (Class<?> each = from; each != null && !found; each = each.getSuperclass()) {
          found = each != Object.class && readDeclared(each, name, descriptor);
        }
        calls.pop();
      }
      computes |= !found && !name.equals("equals");
    }

    private boolean readDeclared(Class<?> owner, String name, String descriptor) {
      boolean[] found = {false};
      var methods =
          new ClassVisitor(SpringAsmInfo.ASM_VERSION) {
            @Override
            public @Nullable MethodVisitor visitMethod(
                int access, String method, String types, String signature, String[] exceptions) {
              boolean wanted = method.equals(name) && types.equals(descriptor);
              found[0] |= wanted;
              computes |= wanted && Modifier.isNative(access);
              return wanted ? Reader.this : null;
            }
          };
      try (InputStream code = owner.getResourceAsStream(ClassUtils.getClassFileName(owner))) {
        new ClassReader(code).accept(methods, ClassReader.SKIP_DEBUG);
      } catch (IOException | IllegalArgumentException noClassFile) {
        computes = true;
      }
      return found[0];
    }

    private @Nullable Class<?> supertype(String internalName) {
      List<Class<?>> types = new ArrayList<>(ClassUtils.getAllInterfacesForClassAsSet(type));
      for (Class<?> each = type; each != Object.class; each = each.getSuperclass()) {
        types.add(each);
      }
      return types.stream()
          .filter(each -> Type.getInternalName(each).equals(internalName))
          .findAny()
          .orElse(null);
    }

    @Override
    public void visitMethodInsn(
        int opcode, String owner, String name, String descriptor, boolean isInterface) {
      String call = owner + "." + name + descriptor;
      Class<?> own = supertype(owner);
      if (descriptor.endsWith(")Ljava/lang/Class;") || owner.equals("java/lang/Class")) {
        usesClass = true;
        hashesClass = !name.endsWith("Name");
      } else if (opcode == Opcodes.INVOKESPECIAL && name.equals("equals")) {
        read(own == null ? Object.class : own, name, descriptor);
      } else if (COMPARISON.matcher(call).matches()) {
        compare();
      } else if (own != null && !name.equals("<init>")) {
        boolean virtual = opcode == Opcodes.INVOKEVIRTUAL || opcode == Opcodes.INVOKEINTERFACE;
        read(virtual ? type : own, name, descriptor);
      } else if (name.equals("reflectionEquals")) {
        reflects = true;
      } else {
        hashesObjects |= !VALUE_CALL.matcher(call).matches();
        computes |= !HARMLESS.matcher(call).matches();
      }
    }

    /** Checks that a comparison has the same field on both sides. */
    private void compare() {
      int count = loads.size();
      computes |= count > 1 && !loads.get(count - 1).equals(loads.get(count - 2));
    }

    @Override
    public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
      if (opcode == Opcodes.GETFIELD && supertype(owner) != null) {
        loads.add(name);
      } else {
        computes |= opcode != Opcodes.GETSTATIC;
      }
    }

    @Override
    public void visitInsn(int opcode) {
      if (opcode >= Opcodes.LCMP && opcode <= Opcodes.DCMPG) {
        compare();
      }
      boolean arrays = opcode >= Opcodes.IALOAD && opcode <= Opcodes.SASTORE;
      boolean arithmetic = opcode >= Opcodes.IADD && opcode <= Opcodes.I2S;
      computes |= arrays || arithmetic || opcode == Opcodes.ARRAYLENGTH;
    }

    @Override
    public void visitJumpInsn(int opcode, Label label) {
      if (opcode >= Opcodes.IF_ICMPEQ && opcode <= Opcodes.IF_ACMPNE) {
        compare();
      }
      computes |=
          (opcode >= Opcodes.IFLT && opcode <= Opcodes.IFLE)
              || (opcode >= Opcodes.IF_ICMPLT && opcode <= Opcodes.IF_ICMPLE);
    }

    @Override
    public void visitTypeInsn(int opcode, String name) {
      Class<?> tested = opcode == Opcodes.INSTANCEOF ? supertype(name) : null;
      acceptsAbstractType |= tested != null && Modifier.isAbstract(tested.getModifiers());
    }

    @Override
    public void visitLdcInsn(Object constant) {
      usesClass |= constant instanceof Type;
      hashesClass |= constant instanceof Type;
    }

    @Override
    public void visitTableSwitchInsn(int min, int max, Label otherwise, Label... labels) {
      computes = true;
    }

    @Override
    public void visitLookupSwitchInsn(Label otherwise, int[] keys, Label[] labels) {
      computes = true;
    }

    @Override
    public void visitInvokeDynamicInsn(
        String name, String descriptor, Handle bootstrap, Object... arguments) {
      hashesObjects = true;
      generated |=
          name.equals("equals") && bootstrap.getOwner().equals("java/lang/runtime/ObjectMethods");
      computes = true;
    }
  }
}
