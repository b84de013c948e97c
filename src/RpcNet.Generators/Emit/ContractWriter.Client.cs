using RpcNet.Generators.Contracts;

namespace RpcNet.Generators.Emit;

internal sealed partial class ContractWriter
{
    private void WriteClient()
    {
        var client = _contract.BaseName + "Client";
        var options = Names.Rpc + "RpcCallOptions?";

        // IRpcClient is covariant. So IRpcClient of the class is also IRpcClient of the contract, and the extension methods work on
        // variables of either type.
        var clientOfItself = $"{Names.Rpc}IRpcClient<{_contract.Qualify("Client")}>";
        _code.Line($"/// <summary>Calls <see cref=\"{_contract.Interface}\"/> through an invoker. Safe for concurrent use.</summary>");
        _code.Line(Names.GeneratedCode);
        _code.Open($"{_contract.Accessibility} sealed class {client} : {_contract.Interface}, {clientOfItself}");
        _code.Line($"private readonly {Names.Rpc}RpcInvoker _invoker;");
        _code.Line($"private readonly {options} _options;");
        _code.Line();
        _code.Line("/// <summary>Creates a client.</summary>");
        _code.Line("/// <param name=\"invoker\">Makes the calls.</param>");
        _code.Line("/// <param name=\"options\">The options of all calls made with this client; null for none.</param>");
        _code.Open($"public {client}({Names.Rpc}RpcInvoker invoker, {options} options = null)");
        _code.Line("this._invoker = invoker ?? throw new global::System.ArgumentNullException(nameof(invoker));");
        _code.Line("this._options = options;");
        _code.Close();
        _code.Line();

        // If the contract has a method with one of these names, implement the members explicitly.
        var clash = _contract.Methods.Any(m => m.Identifier is "CallOptions" or "WithCallOptions");
        var (visible, prefix) = clash ? ("", clientOfItself + ".") : ("public ", "");
        _code.Line("/// <inheritdoc/>");
        _code.Line($"{visible}{options} {prefix}CallOptions => this._options;");
        _code.Line();
        _code.Line("/// <inheritdoc/>");
        _code.Line($"{visible}{_contract.Qualify("Client")} {prefix}WithCallOptions({options} options) =>");
        var replaced = $"{Names.Rpc}RpcGeneratedCode.ReplaceOptions(this._options, options)";
        _code.Continue(() => _code.Line($"new {_contract.Qualify("Client")}(this._invoker, {replaced});"));
        foreach (var method in _contract.Methods)
        {
            _code.Line();
            _code.Line("/// <inheritdoc/>");
            _code.Line($"public {Signature(method)} =>");
            _code.Continue(() => _code.Line(Call(method) + ";"));
        }

        _code.Close();
        _code.Line();
    }

    private string Call(MethodModel method)
    {
        var arguments = method.Arguments.Select(p => Argument(method, p)).ToList();
        var request = arguments.Count switch
        {
            0 => $"default({Names.Empty})",
            1 => arguments[0],
            _ => $"({string.Join(", ", arguments)})",
        };
        var input = method.Kind switch
        {
            CallKind.Unary => "",
            CallKind.ServerStreaming => "null, ",
            _ => ByteStreamWriter.SendArgument(method.Stream!, Argument(method, method.Stream!)) + ", ",
        };
        var invoke = method.Kind switch
        {
            CallKind.Unary => "InvokeUnaryAsync",
            CallKind.ClientStreaming => "InvokeClientStreamingAsync",
            _ => "InvokeStreaming",
        };
        var token = method.CancellationToken?.Identifier ?? $"default({Names.Cancellation})";
        var call = ErrorWriter.Unwrap(method, $"this._invoker.{invoke}({Descriptor(method)}, {request}, {input}this._options, {token})");
        return method.Returns switch
        {
            _ when method.ReturnsByteStream => ByteStreamWriter.ReceiveResult(method, call, token),
            ReturnKind.Task or ReturnKind.TaskOfT => call + ".AsTask()",
            ReturnKind.ValueTask => $"{Names.Rpc}RpcGeneratedCode.WithoutResult({call})",
            _ => call,
        };
    }

    /// <summary>The argument, with a null check unless the contract allows null.</summary>
    private string Argument(MethodModel method, ParameterModel parameter) => parameter.IsNonNullable
        ? $"{Names.Rpc}RpcGeneratedCode.NotNull({parameter.Identifier}, {Names.Literal(parameter.Name)}, "
            + $"{Names.Literal($"{_contract.ServiceName}/{method.WireName}")})"
        : parameter.Identifier;

    private string Descriptor(MethodModel method) => $"{_contract.Qualify("Contract")}.{method.MemberName}Method";
}
