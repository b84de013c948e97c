using RpcNet.Generators.Contracts;

namespace RpcNet.Generators.Emit;

internal sealed partial class ContractWriter
{
    private const string TimeSpan = "global::System.TimeSpan";

    private void WriteContract()
    {
        var service = _contract.Interface;
        var name = _contract.BaseName + "Contract";
        _code.Line($"/// <summary>Describes <see cref=\"{service}\"/> with its methods and its client.</summary>");
        _code.Line(Names.GeneratedCode);
        _code.Open($"{_contract.Accessibility} sealed class {name} : {Names.Rpc}RpcContract<{service}>");
        ErrorWriter.WriteErrors(_code, _contract);
        foreach (var method in _contract.Methods)
        {
            WriteDescriptor(method);
        }

        var all = string.Join(", ", _contract.Methods.Select(m => m.MemberName + "Method"));
        _code.Line($"private static readonly {Names.Rpc}RpcMethod[] AllMethods = [{all}];");
        _code.Line();
        _code.Open($"private {name}()");
        _code.Close();
        _code.Line();
        _code.Line("/// <summary>The only instance.</summary>");
        _code.Line($"public static {name} Instance {{ get; }} = new {name}();");
        _code.Line();
        _code.Line("/// <inheritdoc/>");
        _code.Line($"public override string ServiceName => {Names.Literal(_contract.ServiceName)};");
        _code.Line();
        _code.Line("/// <inheritdoc/>");
        _code.Line($"public override global::System.Collections.Generic.IReadOnlyList<{Names.Rpc}RpcMethod> Methods => AllMethods;");
        _code.Line();
        _code.Line("/// <inheritdoc/>");
        _code.Line(
            $"public override {service} CreateClient({Names.Rpc}RpcInvoker invoker, {Names.Rpc}RpcCallOptions? options = null) =>");
        _code.Continue(() => _code.Line($"new {_contract.Qualify("Client")}(invoker, options);"));
        _code.Line();
        ErrorWriter.WriteArgumentTypes(_code, _contract);
        _code.Line("/// <inheritdoc/>");
        _code.Open($"public override void Bind({Names.Rpc}IRpcMethodBinder<{service}> binder)");
        _code.Line("global::System.ArgumentNullException.ThrowIfNull(binder);");
        foreach (var method in _contract.Methods)
        {
            WriteBinding(method);
        }

        _code.Close();
        WriteArgumentMarshallers();
        _code.Close();
        _code.Line();
    }

    private void WriteDescriptor(MethodModel method)
    {
        var unary = method.Kind == CallKind.Unary;
        var type = unary
            ? $"{Names.Rpc}RpcUnaryMethod<{RequestType(method)}, {ResultType(method)}>"
            : $"{Names.Rpc}RpcStreamingMethod<{RequestType(method)}, {InputType(method)}, {ResultType(method)}>";
        var timeout = method.TimeoutMilliseconds == 0
            ? "null"
            : $"{TimeSpan}.FromTicks({method.TimeoutMilliseconds}L * {TimeSpan}.TicksPerMillisecond)";
        var properties = new List<string>();
        if (method.Arguments.Count > 0)
        {
            properties.Add($"ParameterNames = [{string.Join(", ", method.Arguments.Select(a => Names.Literal(a.Name)))}]");
        }

        if (method.Arguments.Any(a => a.Resume != ResumeKind.None))
        {
            properties.Add($"Resume = static (request, item) => {ResumeRequest(method.Arguments)}");
        }

        if (method.Arguments.ToList().FindIndex(static a => a.AffinityKey is not null) is >= 0 and var key)
        {
            var argument = method.Arguments.Count == 1 ? "request" : $"request.Item{key + 1}";
            properties.Add($"GetAffinityKey = static request => {argument}{method.Arguments[key].AffinityKey}");
        }

        if (method.Errors.Count > 0)
        {
            properties.Add($"Errors = {ErrorWriter.ListOf(_contract, method)}");
        }

        var initializer = properties.Count == 0 ? "" : $" {{ {string.Join(", ", properties)} }}";
        _code.Line($"/// <summary>Describes <c>{method.Identifier}</c>.</summary>");
        _code.Line($"public static readonly {type} {method.MemberName}Method = new {type}(");
        _code.Continue(() =>
        {
            _code.Line($"{Names.Literal(_contract.ServiceName)},");
            _code.Line($"{Names.Literal(method.WireName)},");
            if (!unary)
            {
                _code.Line($"{Names.Rpc}RpcMethodKind.{method.Kind},");
            }

            _code.Line($"{RequestMarshaller(method)},");
            if (!unary)
            {
                _code.Line($"{Marshaller(method.Stream)},");
            }

            var subject = method.Returns == ReturnKind.AsyncEnumerable ? "an item of the result" : "the result";
            _code.Line($"{Marshaller(method.ResultType, method.IsResultNonNullable, subject)},");
            _code.Line($"idempotent: {(method.Idempotent ? "true" : "false")},");
            _code.Line($"timeout: {timeout}){initializer};");
        });
        _code.Line();
    }

    /// <summary>The request for what comes after an item.</summary>
    private static string ResumeRequest(IReadOnlyList<ParameterModel> arguments)
    {
        var values = arguments.Select((a, i) =>
        {
            var value = arguments.Count == 1 ? "request" : $"request.Item{i + 1}";
            return a.Resume switch
            {
                ResumeKind.Count => $"{value} + 1",
                ResumeKind.Bytes => $"{value} + item.Bytes.Length",
                ResumeKind.LastItem => "item",
                _ => value,
            };
        }).ToList();
        return values.Count == 1 ? values[0] : $"({string.Join(", ", values)})";
    }

    private static string Marshaller(ParameterModel? parameter) =>
        Marshaller(parameter?.PayloadType, parameter?.IsPayloadNonNullable == true, parameter?.Subject ?? "");

    private static string Marshaller(string? type, bool isNonNullable, string subject) =>
        type is null ? $"{Names.Rpc}RpcMarshaller.Empty"
        : type == ByteStreams.Chunk ? ByteStreamWriter.Marshaller
        : isNonNullable ? $"{Names.Rpc}RpcMarshaller.NotNull<{type}>({Names.Literal(subject)})"
        : $"{Names.Rpc}RpcMarshaller.Value<{type}>()";

    private static string RequestMarshaller(MethodModel method) =>
        ArgumentsWriter.IsNeeded(method) ? $"{method.MemberName}Arguments.Instance" : Marshaller(method.Arguments.FirstOrDefault());

    private void WriteBinding(MethodModel method)
    {
        var bind = method.Kind switch
        {
            CallKind.Unary => "Unary",
            CallKind.ClientStreaming => "ClientStreaming",
            _ => "Streaming",
        };
        var input = method.Kind == CallKind.Unary ? "" : "input, ";
        var target = method.DeclaringInterface == _contract.Interface
            ? "service"
            : $"(({method.DeclaringInterface})service)";
        var call = $"{target}.{method.Identifier}({string.Join(", ", Arguments(method))})";
        var result = method.Returns switch
        {
            _ when method.ReturnsByteStream => ByteStreamWriter.SendResult(method, call),
            ReturnKind.Task => $"{Names.Rpc}RpcGeneratedCode.WithEmptyResult(new global::System.Threading.Tasks.ValueTask({call}))",
            ReturnKind.ValueTask => $"{Names.Rpc}RpcGeneratedCode.WithEmptyResult({call})",
            ReturnKind.TaskOfT => $"new global::System.Threading.Tasks.ValueTask<{method.ResultType}>({call})",
            _ => call,
        };
        _code.Line($"binder.{bind}({Descriptor(method)}, static (service, request, {input}cancellationToken) =>");
        _code.Continue(() => _code.Line($"{ByteStreamWriter.ReceiveArgument(method, result)});"));
    }

    private static IEnumerable<string> Arguments(MethodModel method)
    {
        var several = method.Arguments.Count > 1;
        var item = 0;
        foreach (var parameter in method.Parameters)
        {
            yield return parameter.Role switch
            {
                ParameterRole.CancellationToken => "cancellationToken",
                ParameterRole.Stream => parameter.IsByteStream ? ByteStreamWriter.Argument : "input",
                _ => several ? $"request.Item{++item}" : "request",
            };
        }
    }

    /// <summary>The marshallers are nested classes, so their names can't conflict with message types.</summary>
    private void WriteArgumentMarshallers()
    {
        foreach (var method in _contract.Methods.Where(ArgumentsWriter.IsNeeded))
        {
            new ArgumentsWriter(_code, method, RequestType(method)).Write();
        }
    }
}
