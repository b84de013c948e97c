using RpcNet.Generators.Contracts;

namespace RpcNet.Generators.Emit;

/// <summary>Writes the marshaller of a method with several arguments, or with optional ones.</summary>
/// <param name="request">The type that holds the arguments.</param>
internal sealed class ArgumentsWriter(CodeWriter code, MethodModel method, string request)
{
    private const string Serializer = Names.Rpc + "IRpcSerializer serializer";
    private const string Writer = "global::System.Buffers.IBufferWriter<byte> writer";
    private const string Payload = "global::System.ReadOnlyMemory<byte> payload";

    private readonly IReadOnlyList<ParameterModel> _arguments = method.Arguments;
    private readonly int _required = method.RequiredArguments;

    private string Items => $"({string.Join(", ", _arguments.Select((_, i) => $"item{i + 1}"))})";

    public static bool IsNeeded(MethodModel method) => method.Arguments.Count > 1 || method.RequiredArguments < method.Arguments.Count;

    public void Write()
    {
        var (name, count) = ($"{method.MemberName}Arguments", _arguments.Count);

        // A server that ignored the position would repeat the items of a resumed stream.
        var essential = Math.Max(_required, _arguments.ToList().FindIndex(static a => a.Resume != ResumeKind.None) + 1);
        code.Line();
        code.Open(_required == count
            ? $"private sealed class {name} : {Names.Rpc}RpcMarshaller<{request}>"
            : $"private sealed class {name}() : {Names.Rpc}RpcOptionalArguments<{request}>(count: {count}, required: {_required}, essential: {essential})");
        code.Line($"public static readonly {name} Instance = new {name}();");
        code.Line();
        if (_required == count)
        {
            WriteFixedList();
        }
        else
        {
            WriteOptionalList();
        }

        code.Line();
        WriteDescribe();
        code.Close();
    }

    private static string Checked(ParameterModel argument, string value) => argument.IsPayloadNonNullable
        ? $"{Names.Rpc}RpcMarshaller.EnsureNotNull({value}, {Names.Literal(argument.Subject)})"
        : value;

    private void WriteFixedList()
    {
        code.Open($"public override void Write({Serializer}, {Writer}, in {request} value)");
        code.Line($"serializer.WriteArgumentCount(writer, {_arguments.Count});");
        WriteSerializing();
        code.Close();
        code.Line();
        code.Open($"public override {request} Read({Serializer}, {Payload})");
        code.Line($"var unknown = {Names.Rpc}RpcMarshaller.ReadArguments(serializer, ref payload, {_arguments.Count});");
        WriteDeserializing();
        code.Open("if (unknown == 0)");
        code.Line($"{Names.Rpc}RpcMarshaller.EnsureConsumed(payload);");
        code.Close();
        code.Line();
        code.Line($"return {Items};");
        code.Close();
    }

    private void WriteOptionalList()
    {
        code.Open($"protected override void WriteValues({Serializer}, {Writer}, in {request} value, int count)");
        WriteSerializing();
        code.Close();
        code.Line();
        code.Open($"protected override {request} ReadValues({Serializer}, ref {Payload}, int count)");
        WriteDeserializing();
        code.Line($"return {Items};");
        code.Close();
    }

    private void WriteSerializing()
    {
        for (var i = 0; i < _arguments.Count; i++)
        {
            var value = Checked(_arguments[i], _arguments.Count == 1 ? "value" : $"value.Item{i + 1}");
            code.Line($"{(i < _required ? "" : $"if (count > {i}) ")}serializer.Serialize<{_arguments[i].PayloadType}>(writer, {value});");
        }
    }

    private void WriteDeserializing()
    {
        for (var i = 0; i < _arguments.Count; i++)
        {
            var argument = _arguments[i];
            var value = Checked(argument, $"serializer.Deserialize<{argument.PayloadType}>(ref payload)");
            code.Line($"var item{i + 1} = {(i < _required ? value : $"count > {i} ? {value} : ({argument.PayloadType})({argument.OmittedValue})")};");
        }
    }

    private void WriteDescribe()
    {
        code.Open($"public override bool Describe({Names.Rpc}IRpcPayloadVisitor visitor)");
        for (var i = 0; i < _arguments.Count; i++)
        {
            var argument = _arguments[i];
            var call = $"Value<{argument.PayloadType}>(isNotNull: {(argument.IsPayloadNonNullable ? "true" : "false")}";
            code.Line(i < _required ? $"visitor.{call});" : $"visitor.Optional{call}, {argument.OmittedValue});");
        }

        code.Line();
        code.Line("return true;");
        code.Close();
    }
}
