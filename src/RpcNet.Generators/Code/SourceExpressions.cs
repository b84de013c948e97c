using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.FlowAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace RpcNet.Generators.Code;

/// <summary>Translates the operations of one control flow graph. They have no branches within them.</summary>
internal sealed class SourceExpressions(List<Instruction> code, IMethodSymbol method, bool isInitializer)
{
    private readonly List<object> _locals = [];
    private readonly Dictionary<CaptureId, IOperation> _captured = [];

    /// <summary>Adds code that leaves one value on the stack.</summary>
    public void Push(IOperation operation) => code.AddRange(Value(operation));

    private static IFieldSymbol? FieldOf(ISymbol symbol, string suffix) =>
        symbol.ContainingType?.GetMembers($"<{symbol.Name}>{suffix}").FirstOrDefault() as IFieldSymbol;

    private static bool KeepsValue(IConversionOperation conversion) => conversion.Conversion is { IsUserDefined: false } kind
        && (kind.IsIdentity || kind.IsReference || (kind.IsImplicit && !kind.IsNumeric) || conversion.Operand.Type is null);

    private Instruction[] Value(IOperation operation) => operation switch
    {
        IDefaultValueOperation or { ConstantValue: { HasValue: true, Value: null or 0 or false } } => [Op.Zero],
        { ConstantValue.HasValue: true } => [Op.Compute],
        IInstanceReferenceOperation => [Op.Variable, Op.Read],
        IFlowCaptureOperation capture => Capture(capture),
        IFlowCaptureReferenceOperation capture => [Local(capture.Id), Op.Read],
        ILocalReferenceOperation or IParameterReferenceOperation or IFieldReferenceOperation { Instance: not null }
            or IArrayElementReferenceOperation => [.. Address(operation), Op.Read],
        IEventReferenceOperation => [Op.Compute],
        ISimpleAssignmentOperation { IsRef: true } alias => [.. Address(alias.Value), new(Op.Call, 1)],
        ISimpleAssignmentOperation assignment => [.. Value(assignment.Value), Op.Duplicate, .. Assign(assignment.Target)],
        IDeconstructionAssignmentOperation tuple => [.. Deconstruct(tuple.Target, tuple.Value), Op.Zero],
        IAssignmentOperation or IIncrementOrDecrementOperation =>
            [.. Compute(operation), Op.Duplicate, .. Assign(operation.ChildOperations.First())],
        IConversionOperation conversion when KeepsValue(conversion) => Value(conversion.Operand),
        IConstantPatternOperation or INegatedPatternOperation => Value(operation.ChildOperations.First()),
        IIsNullOperation or IUnaryOperation { OperatorKind: UnaryOperatorKind.Not } => [.. Operands(operation), Op.Zero, Op.Compare],
        IIsPatternOperation or IBinaryOperation { OperatorKind: BinaryOperatorKind.Equals or BinaryOperatorKind.NotEquals } =>
            [.. Operands(operation), Op.Compare],
        ICollectionExpressionOperation { Elements.Length: 1 } copy when copy.Elements[0] is ISpreadOperation all => Value(all.Operand),
        IPropertyReferenceOperation property => Call(property.Property.GetMethod, property.Instance, property.Arguments),

        // A local function can reach all that the method can.
        IInvocationOperation { TargetMethod: { MethodKind: MethodKind.LocalFunction, IsStatic: false } } =>
            [.. Compute(operation), Op.Variable, Op.Read, new(Op.Call, 2)],
        IInvocationOperation call => Call(call.TargetMethod, call.Instance, call.Arguments),
        IObjectCreationOperation creation =>
            [.. Arguments(creation.Arguments), new(Op.New, creation.Arguments.Length, creation.Constructor)],
        _ => Compute(operation),
    };

    private IEnumerable<Instruction> Operands(IOperation operation) => operation.ChildOperations.SelectMany(Value);

    private Instruction[] Compute(IOperation operation) => [.. Operands(operation), new(Op.Compute, operation.ChildOperations.Count)];

    private Instruction[] Capture(IFlowCaptureOperation capture)
    {
        _captured[capture.Id] = capture.Value;
        return [.. Value(capture.Value), Op.Duplicate, Local(capture.Id), Op.Write];
    }

    /// <summary>The graph captures the target of an assignment whose value has branches.</summary>
    private IOperation Target(IOperation operation) =>
        operation is IFlowCaptureReferenceOperation capture && _captured.TryGetValue(capture.Id, out var target)
            ? Target(target) : operation;

    private Instruction[] Address(IOperation operation) => Target(operation) switch
    {
        ILocalReferenceOperation local => [Local(local.Local)],
        IDeclarationExpressionOperation declaration => Address(declaration.Expression),
        IParameterReferenceOperation { Parameter: var parameter } => Address(parameter),
        IFieldReferenceOperation { Instance: { } instance } field => [.. Value(instance), new(Op.Field, 0, field.Field)],
        IFieldReferenceOperation field => [new(Op.ChangeStatic, 0, field.Field), Op.Compute],
        IArrayElementReferenceOperation element => [.. Value(element.ArrayReference), Op.Field],
        var other => Value(other),
    };

    private Instruction[] Address(IParameterSymbol parameter)
    {
        var argument = new Instruction(Op.Variable, parameter.Ordinal + (method.IsStatic ? 0 : 1));
        var isCaptured = parameter.ContainingSymbol.Name != method.Name;
        return isCaptured ? [Op.Variable, Op.Read, new(Op.Field, 0, FieldOf(parameter, "P"))]
            : parameter.RefKind == RefKind.None ? [argument]
            : [argument, Op.Read];
    }

    /// <summary>Pops a value into the target.</summary>
    private Instruction[] Assign(IOperation target) => Target(target) switch
    {
        IPropertyReferenceOperation { Instance: null } shared => [new(Op.ChangeStatic, 0, shared.Property), Op.Pop],
        IPropertyReferenceOperation { Instance: { } instance, Property: var property } when isInitializer || property.SetMethod is null =>
            [.. Value(instance), new(Op.Field, 0, FieldOf(property, "k__BackingField")), Op.Write],
        IPropertyReferenceOperation property =>
            [Local(property), Op.Write, .. Call(property.Property.SetMethod, property.Instance, property.Arguments, Local(property)),
                Op.Pop],
        ITupleOperation tuple => [.. tuple.Elements.SelectMany(e => (Instruction[])[Op.Duplicate, .. Assign(e)]), Op.Pop],
        var other => [.. Address(other), Op.Write],
    };

    private Instruction[] Deconstruct(IOperation target, IOperation value) =>
        target is ITupleOperation targets && ((value as IConversionOperation)?.Operand ?? value) is ITupleOperation values
            ? [.. values.Elements.SelectMany(Value), .. targets.Elements.Reverse().SelectMany(Assign)]
            : [.. Value(value), new(Op.Compute, 1), .. Assign(target)];

    private Instruction[] Call(IMethodSymbol? target, IOperation? instance, IList<IArgumentOperation> arguments, Instruction? last = null)
    {
        var count = arguments.Count + (instance is null ? 0 : 1) + (last is null ? 0 : 1);
        var call = new Instruction(instance?.Syntax is BaseExpressionSyntax ? Op.Call : Op.CallVirtual, count, target);
        Instruction[] first = [.. instance is null ? [] : Value(instance), .. Arguments(arguments)];
        return last is null ? [.. first, call] : [.. first, last, Op.Read, call];
    }

    private IEnumerable<Instruction> Arguments(IEnumerable<IArgumentOperation> arguments) => arguments
        .OrderBy(static a => a.Parameter?.Ordinal)
        .SelectMany(a => a.Parameter?.RefKind is RefKind.Ref or RefKind.Out ? Address(a.Value) : Value(a.Value));

    private Instruction Local(object name)
    {
        if (!_locals.Contains(name))
        {
            _locals.Add(name);
        }

        return new(Op.Variable, Instruction.FirstLocal + _locals.IndexOf(name));
    }
}
