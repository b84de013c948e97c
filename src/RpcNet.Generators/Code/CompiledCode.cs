using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Reflection.Emit;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Microsoft.CodeAnalysis;

namespace RpcNet.Generators.Code;

/// <summary>Reads a method of a referenced assembly from its IL (ECMA-335, partition III).</summary>
internal static class CompiledCode
{
    private const int TwoBytes = 0xFE;

    /// <summary>MethodImplAttributes.Async, which .NET Standard lacks.</summary>
    private const MethodImplAttributes RuntimeAsync = (MethodImplAttributes)0x2000;

    private static readonly ConditionalWeakTable<PortableExecutableReference, PEReader?> Images = new();
    private static readonly Dictionary<int, OpCode> Codes =
        typeof(OpCodes).GetFields().Select(static f => (OpCode)f.GetValue(null)).ToDictionary(static c => (int)(ushort)c.Value);

    /// <summary>Returns null if the code can't be seen, catches exceptions, or is suspended by the runtime.</summary>
    public static List<Instruction>? Read(Compilation compilation, IMethodSymbol method)
    {
        if (method.MetadataToken == 0
            || method.MethodImplementationFlags.HasFlag(RuntimeAsync)
            || method.ContainingModule.GetMetadata() is not { } module
            || compilation.GetMetadataReference(method.ContainingAssembly) is not PortableExecutableReference { FilePath: not null } file)
        {
            return null;
        }

        try
        {
            var metadata = module.GetMetadataReader();
            var address = metadata.GetMethodDefinition(MetadataTokens.MethodDefinitionHandle(method.MetadataToken)).RelativeVirtualAddress;
            var body = address == 0 ? null : Images.GetValue(file, f => Load(f.FilePath!, module))?.GetMethodBody(address);
            return body is null || body.ExceptionRegions.Any(static r => r.Kind != ExceptionRegionKind.Finally)
                ? null
                : Decode(body.GetILReader(), new MetadataSymbols(compilation, method.ContainingModule, metadata));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or BadImageFormatException)
        {
            return null;
        }
    }

    [SuppressMessage("MicrosoftCodeAnalysisCorrectness", "RS1035", Justification = "The compiler loads this input too, but not its IL.")]
    private static PEReader? Load(string path, ModuleMetadata expected)
    {
        var image = new PEReader(ImmutableCollectionsMarshal.AsImmutableArray(File.ReadAllBytes(path)));
        var metadata = image.GetMetadataReader();
        return metadata.GetGuid(metadata.GetModuleDefinition().Mvid) == expected.GetModuleVersionId() ? image : null;
    }

    private static List<Instruction>? Decode(BlobReader il, MetadataSymbols symbols)
    {
        var all = new List<Instruction>();
        while (il.RemainingBytes > 0)
        {
            all.Add(new(Op.Label, il.Offset));
            int first = il.ReadByte();
            var number = first == TwoBytes ? (first << 8) | il.ReadByte() : first;
            if (!Codes.TryGetValue(number, out var code) || code.Name is "calli" or "jmp" or "cpblk" or "initblk" or "cpobj")
            {
                return null;
            }

            var operand = ReadOperand(ref il, code);
            if (code == OpCodes.Switch)
            {
                all.Add(new(Op.Compute, 1));
                for (var end = il.Offset + (4 * operand); il.Offset < end;)
                {
                    all.AddRange([Op.Duplicate, new(Op.Branch, end + il.ReadInt32())]);
                }
            }

            all.AddRange(Translate(code, operand, il.Offset + operand, symbols));
        }

        return all;
    }

    private static int ReadOperand(ref BlobReader il, OpCode code) => code.OperandType switch
    {
        OperandType.InlineNone => code.Name.Last() - '0',
        OperandType.ShortInlineBrTarget or OperandType.ShortInlineI => il.ReadSByte(),
        OperandType.ShortInlineVar => il.ReadByte(),
        OperandType.InlineVar => il.ReadUInt16(),
        OperandType.InlineI8 or OperandType.InlineR => Math.Sign(il.ReadInt64()),
        _ => il.ReadInt32(),
    };

    private static Instruction[] Translate(OpCode code, int operand, int target, MetadataSymbols symbols)
    {
        var name = code.Name.Split('.')[0];
        var variable = new Instruction(Op.Variable, name.Contains("loc") ? Instruction.FirstLocal + operand : operand);
        var field = code.OperandType == OperandType.InlineField ? symbols.Find(MetadataTokens.EntityHandle(operand)) : null;
        var pops = code.StackBehaviourPop == StackBehaviour.Pop0 ? 0 : code.StackBehaviourPop.ToString().Split('_').Length;
        return name switch
        {
            "ldnull" => [Op.Zero],
            "ldc" when operand == 0 => [Op.Zero],
            "ldarg" or "ldloc" => [variable, Op.Read],
            "ldarga" or "ldloca" => [variable],
            "starg" or "stloc" => [variable, Op.Write],
            "ldfld" => [new(Op.Field, 0, field), Op.Read],
            "ldflda" => [new(Op.Field, 0, field)],
            "stfld" => [Op.Swap, new(Op.Field, 0, field), Op.Write],
            "stsfld" => [new(Op.ChangeStatic, 0, field), Op.Pop],
            "ldsflda" => [new(Op.ChangeStatic, 0, field), Op.Compute],
            "ldelem" or "ldelema" => [Op.Pop, Op.Field],
            "stelem" => [Op.Swap, Op.Pop, Op.Swap, Op.Field, Op.Write],
            "ldobj" or "ldind" => [Op.Read],
            "stobj" or "stind" => [Op.Swap, Op.Write],
            "initobj" => [Op.Zero, Op.Swap, Op.Write],
            "dup" => [Op.Duplicate],
            "pop" or "switch" => [Op.Pop],
            "box" or "unbox" or "castclass" => [],
            "call" => Call(Op.Call, MetadataTokens.EntityHandle(operand), symbols),
            "callvirt" => Call(Op.CallVirtual, MetadataTokens.EntityHandle(operand), symbols),
            "newobj" => Call(Op.New, MetadataTokens.EntityHandle(operand), symbols),
            "ret" => [Op.Return],
            "throw" => [Op.Throw],
            "br" or "leave" => [new(Op.Jump, target)],
            "brtrue" or "brfalse" => [Op.Zero, Op.Compare, new(Op.Branch, target)],
            "beq" or "bne" => [Op.Compare, new(Op.Branch, target)],
            _ when code.Name is "ceq" or "cgt.un" => [Op.Compare],
            _ when code.FlowControl == FlowControl.Cond_Branch => [new(Op.Compute, pops), new(Op.Branch, target)],
            _ => code.StackBehaviourPush == StackBehaviour.Push0 ? [] : [new(Op.Compute, pops)],
        };
    }

    private static Instruction[] Call(Op op, EntityHandle method, MetadataSymbols symbols)
    {
        var signature = symbols.SignatureOf(method);
        var count = signature.ParameterTypes.Length + (signature.Header.IsInstance && op != Op.New ? 1 : 0);
        var call = new Instruction(op, count, symbols.Find(method));
        return op != Op.New && signature.ReturnType == "System.Void" ? [call, Op.Pop] : [call];
    }
}
