namespace RpcNet;

/// <summary>The four kinds of calls.</summary>
public enum RpcMethodKind
{
    /// <summary>One request, one response.</summary>
    Unary,

    /// <summary>One request, a stream of responses.</summary>
    ServerStreaming,

    /// <summary>A stream of requests, one response.</summary>
    ClientStreaming,

    /// <summary>A stream in each direction.</summary>
    Bidirectional,
}

/// <summary>Describes a method. Immutable; there is one instance for each method in a process.</summary>
public abstract class RpcMethod
{
    private protected RpcMethod(
        string serviceName,
        string name,
        RpcMethodKind kind,
        bool idempotent,
        TimeSpan? timeout)
    {
        ArgumentException.ThrowIfNullOrEmpty(serviceName);
        ArgumentException.ThrowIfNullOrEmpty(name);
        ServiceName = serviceName;
        Name = name;
        FullName = $"{serviceName}/{name}";
        Kind = kind;
        Idempotent = idempotent;
        Timeout = timeout;
    }

    /// <summary>The service's name on the wire.</summary>
    public string ServiceName { get; }

    /// <summary>The method's name on the wire.</summary>
    public string Name { get; }

    /// <summary>The full name on the wire: "service/method".</summary>
    public string FullName { get; }

    /// <summary>The kind of call.</summary>
    public RpcMethodKind Kind { get; }

    /// <summary>Whether the method can safely run twice.</summary>
    public bool Idempotent { get; }

    /// <summary>The default deadline of calls; null for none.</summary>
    public TimeSpan? Timeout { get; }

    /// <summary>The names of the arguments, for tools. Without the stream. Empty if the contract doesn't say them.</summary>
    public IReadOnlyList<string> ParameterNames
    {
        get;
        init
        {
            field = value;
            if (ArgumentForm == ArgumentForm.Unstated && value is { Count: > 0 })
            {
                ArgumentForm = value.Count == 1 ? ArgumentForm.Value : ArgumentForm.List;
            }
        }
    } = [];

    /// <summary>Unstated without a contract, where a tuple or raw bytes can stand for several arguments.</summary>
    internal ArgumentForm ArgumentForm { get; private protected init; }

    /// <summary>The serializer of a method whose marshallers have a format of their own; null for that of the channel.</summary>
    internal IRpcSerializer? Serializer { get; init; }

    /// <summary>The errors that the contract declares for the method.</summary>
    public IReadOnlyList<RpcDeclaredError> Errors { get; init; } = [];

    /// <summary>The formats of the method's messages; null if no contract or generated code has given it any.</summary>
    internal ContractScope? Scope { get; private set; }

    /// <inheritdoc/>
    public override string ToString() => FullName;

    /// <summary>Gives the method's payloads and errors the formats of a scope. Called before the method's first use.</summary>
    internal void BindTo(ContractScope? scope)
    {
        Scope ??= scope;
        BindMarshallers();
        foreach (var error in Errors)
        {
            foreach (var member in error.Members)
            {
                member.BindTo(Scope);
            }
        }
    }

    private protected abstract void BindMarshallers();
}

/// <summary>A unary method.</summary>
/// <typeparam name="TRequest">The argument, a tuple of several arguments, or <see cref="RpcEmpty"/>.</typeparam>
/// <typeparam name="TResponse">The result, or <see cref="RpcEmpty"/>.</typeparam>
public sealed class RpcUnaryMethod<TRequest, TResponse> : RpcMethod
{
    /// <summary>Creates the descriptor.</summary>
    public RpcUnaryMethod(
        string serviceName,
        string name,
        RpcMarshaller<TRequest> request,
        RpcMarshaller<TResponse> response,
        bool idempotent = false,
        TimeSpan? timeout = null)
        : base(serviceName, name, RpcMethodKind.Unary, idempotent, timeout)
    {
        Request = request;
        ArgumentForm = request?.Form ?? default;
        Response = response;
    }

    /// <summary>Serializes the arguments.</summary>
    public RpcMarshaller<TRequest> Request { get; private set; }

    /// <summary>Serializes the result.</summary>
    public RpcMarshaller<TResponse> Response { get; private set; }

    /// <summary>Returns a request's key (<see cref="RpcAffinityKeyAttribute"/>). Null if the method has none.</summary>
    public Func<TRequest, string?>? GetAffinityKey { get; init; }

    private protected override void BindMarshallers()
    {
        Request = ScopedMarshaller<TRequest>.Wrap(Request, Scope);
        Response = ScopedMarshaller<TResponse>.Wrap(Response, Scope);
    }
}

/// <summary>A method that streams messages in at least one direction.</summary>
/// <typeparam name="TRequest">The arguments without the stream, as for <see cref="RpcUnaryMethod{TRequest,TResponse}"/>.</typeparam>
/// <typeparam name="TInput">A message of the client's stream, or <see cref="RpcEmpty"/> if the client doesn't send one.</typeparam>
/// <typeparam name="TOutput">A message of the server's stream, or its single response.</typeparam>
public sealed class RpcStreamingMethod<TRequest, TInput, TOutput> : RpcMethod
{
    /// <summary>Creates the descriptor.</summary>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="kind"/> is unary.</exception>
    public RpcStreamingMethod(
        string serviceName,
        string name,
        RpcMethodKind kind,
        RpcMarshaller<TRequest> request,
        RpcMarshaller<TInput> input,
        RpcMarshaller<TOutput> output,
        bool idempotent = false,
        TimeSpan? timeout = null)
        : base(serviceName, name, kind, idempotent, timeout)
    {
        ArgumentOutOfRangeException.ThrowIfEqual(kind, RpcMethodKind.Unary);
        Request = request;
        ArgumentForm = request?.Form ?? default;
        Input = input;
        Output = output;
    }

    /// <summary>Serializes the arguments.</summary>
    public RpcMarshaller<TRequest> Request { get; private set; }

    /// <summary>Serializes the messages of the client's stream.</summary>
    public RpcMarshaller<TInput> Input { get; private set; }

    /// <summary>Serializes the messages of the server's stream, or its single response.</summary>
    public RpcMarshaller<TOutput> Output { get; private set; }

    /// <summary>Returns a request's key (<see cref="RpcAffinityKeyAttribute"/>). Null if the method has none.</summary>
    public Func<TRequest, string?>? GetAffinityKey { get; init; }

    /// <summary>
    /// Returns the request for what comes after an item of the server's stream. With it, a stream whose server was lost continues at another one. Null if
    /// the method can't do that.
    /// </summary>
    public Func<TRequest, TOutput, TRequest>? Resume { get; init; }

    private protected override void BindMarshallers()
    {
        Request = ScopedMarshaller<TRequest>.Wrap(Request, Scope);
        Input = ScopedMarshaller<TInput>.Wrap(Input, Scope);
        Output = ScopedMarshaller<TOutput>.Wrap(Output, Scope);
    }
}

/// <summary>The request of a method without arguments, or the response of a method without a result.</summary>
public readonly record struct RpcEmpty;
