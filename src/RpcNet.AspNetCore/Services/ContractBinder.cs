using Microsoft.Extensions.Logging;
using RpcNet.AspNetCore.Json;
using RpcNet.Framing;
using RpcNet.Hosting.Authorization;
using RpcNet.Serialization;

namespace RpcNet.AspNetCore.Services;

/// <summary>Finds the methods of a contract that HTTP can carry, and why it can't carry the others.</summary>
internal sealed class ContractBinder<TService>(Func<RpcMethod, bool> isWanted, Type? implementation, ILogger logger) : IRpcMethodBinder<TService>
    where TService : class
{
    private const string TakesMessages = "it takes a stream of messages";

    public List<HttpMethodModel> Methods { get; } = [];

    /// <summary>The reason is the end of a sentence.</summary>
    public List<(RpcMethod Method, string Reason)> Omitted { get; } = [];

    public void Unary<TRequest, TResponse>(RpcUnaryMethod<TRequest, TResponse> method, Func<TService, TRequest, CancellationToken, ValueTask<TResponse>> handler) =>
        Add(method, obstacle: null, method.Request, method.Response.Describe, async (invoker, exchange, options) =>
            Respond(exchange, method.Response, await invoker.InvokeUnaryAsync(
                method, exchange.Request.GetArguments<TRequest>(), options, exchange.Aborted).ConfigureAwait(false)));

    public void ClientStreaming<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method, Func<TService, TRequest, IAsyncEnumerable<TInput>, CancellationToken, ValueTask<TOutput>> handler) =>
        Add(method, typeof(TInput) == typeof(RpcStreamChunk) ? null : TakesMessages, method.Request, method.Output.Describe, async (invoker, exchange, options) =>
        {
            var (request, input) = (exchange.Request.GetArguments<TRequest>(), exchange.Request.ReadItems<TInput>());
            Respond(exchange, method.Output, await invoker.InvokeClientStreamingAsync(method, request, input, options, exchange.Aborted).ConfigureAwait(false));
        });

    public void Streaming<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method, Func<TService, TRequest, IAsyncEnumerable<TInput>, CancellationToken, IAsyncEnumerable<TOutput>> handler) => Add(
        method,
        method.Kind == RpcMethodKind.Bidirectional ? "it streams in both directions at once" : null,
        method.Request,
        typeof(TOutput) == typeof(RpcStreamChunk) ? null : method.Output.Describe,
        (invoker, exchange, options) => exchange.Response.WriteItemsAsync(
            invoker.InvokeStreaming(method, exchange.Request.GetArguments<TRequest>(), input: null, options, CancellationToken.None),
            method.Output,
            exchange.Aborted));

    private static void Respond<T>(HttpExchange exchange, RpcMarshaller<T> marshaller, T response)
    {
        var payload = Scratch.Rent();
        try
        {
            marshaller.Write(MessagePackRpcSerializer.Default, payload, response);
            exchange.Response.SetResult(payload.WrittenMemory);
        }
        finally
        {
            Scratch.Return(payload);
        }
    }

    private void Add<TRequest>(
        RpcMethod method,
        string? obstacle,
        RpcMarshaller<TRequest> request,
        Func<IRpcPayloadVisitor, bool>? describeResult,
        Func<RpcInvoker, HttpExchange, RpcCallOptions, Task> forward)
    {
        if (!isWanted(method))
        {
            return;
        }

        try
        {
            obstacle ??= Methods.Find(m => m.Method.Name.Equals(method.Name, StringComparison.OrdinalIgnoreCase)) is { } same ? $"its path differs from that of {same.Method.Name} only in case" : null;
            if (obstacle is null)
            {
                var declaration = MethodAttributes.FindDeclarations(typeof(TService), method)[0];
                var forms = new MethodForms(method, declaration, request.Describe, describeResult, logger);
                var response = describeResult is null ? ResponseKind.Bytes
                    : method.Kind == RpcMethodKind.ServerStreaming ? ResponseKind.Events
                    : forms.Result is null ? ResponseKind.None
                    : ResponseKind.Json;
                var takesBytes = method.Kind == RpcMethodKind.ClientStreaming;
                var rules = MethodAttributes.Read(typeof(TService), method, implementation ?? typeof(TService));
                Methods.Add(new HttpMethodModel(method, declaration, forms, takesBytes, response, forward)
                {
                    Resume = ResumeParameter.Find(declaration, forms.Arguments),
                    IsGuarded = rules.Count > 0 && !rules.Exists(static a => a.Opens),
                    IsPublic = rules.Exists(static a => a.Opens),
                    ReadArguments = (json, limit, isForwarded) => forms.Arguments.Read(json, request, limit, isForwarded),
                });
                return;
            }
        }
        catch (NotSupportedException e)
        {
            obstacle = e.Message;
        }

        Omitted.Add((method, obstacle));
    }
}
