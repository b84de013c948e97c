using RpcNet.Generators.Contracts;

namespace RpcNet.Generators.Emit;

/// <summary>Writes the expressions that convert between a Stream and the chunks of a call.</summary>
internal static class ByteStreamWriter
{
    public const string Marshaller = Helpers + "Marshaller";

    /// <summary>The variable with the stream that a handler gets.</summary>
    public const string Argument = "stream";

    private const string Helpers = Names.Rpc + "RpcByteStreams.";

    public static string SendArgument(ParameterModel parameter, string value) =>
        parameter.IsByteStream ? $"{Helpers}SendArgument({value}, {Names.Literal(parameter.Name)})" : value;

    /// <summary>The "!" converts the task for a method that returns "Stream?".</summary>
    public static string ReceiveResult(MethodModel method, string call, string token) =>
        $"{Helpers}ReceiveResultAsync({call}, {NotNull(method.IsResultNonNullable)}, {token}){(method.Returns == ReturnKind.TaskOfT ? ".AsTask()" : "")}!";

    public static string SendResult(MethodModel method, string call) =>
        $"{Helpers}SendResult(async () => await {call}.ConfigureAwait(false), {NotNull(method.IsResultNonNullable)})";

    public static string ReceiveArgument(MethodModel method, string handler) => method.Stream is { IsByteStream: true } stream
        ? $"{Helpers}ReceiveArgument{(method.Kind == CallKind.ClientStreaming ? "Async" : "")}(input, {NotNull(stream.IsNonNullable)}, {Argument} => {handler})"
        : handler;

    private static string NotNull(bool value) => value ? "isNotNull: true" : "isNotNull: false";
}
