using System.Reflection;
using RpcNet.AspNetCore.Json;

namespace RpcNet.AspNetCore.Services;

/// <summary>What the response of a method is in HTTP.</summary>
internal enum ResponseKind
{
    /// <summary>No content.</summary>
    None,

    Json,

    /// <summary>Server-sent events with JSON.</summary>
    Events,

    /// <summary>The bytes of a Stream.</summary>
    Bytes,
}

/// <summary>A method of a contract as HTTP has it.</summary>
/// <param name="Method">The method.</param>
/// <param name="Declaration">The method of the interface.</param>
/// <param name="Forms">Its JSON.</param>
/// <param name="TakesBytes">Whether the body is a Stream argument, so that the other arguments are in the query.</param>
/// <param name="Response">Its response.</param>
/// <param name="ForwardAsync">Makes the call of a request with a client's channel.</param>
internal sealed record HttpMethodModel(
    RpcMethod Method, MethodInfo Declaration, MethodForms Forms, bool TakesBytes, ResponseKind Response, Func<RpcInvoker, HttpExchange, RpcCallOptions, Task> ForwardAsync)
{
    /// <summary>Only a method that just reads answers GET, which has no body for a Stream.</summary>
    public string[] Verbs => (Declaration.GetCustomAttribute<RpcMethodAttribute>(), TakesBytes, Response) switch
    {
        ({ ReadOnly: true }, false, ResponseKind.Bytes) => ["POST", "GET", "HEAD"],
        ({ ReadOnly: true }, false, _) => ["POST", "GET"],
        _ => ["POST"],
    };

    /// <summary>Whether this is the model of GET and HEAD requests, which have their arguments in the query.</summary>
    public bool IsGet { get; init; }

    /// <summary>Null if the method can't resume.</summary>
    public ResumeParameter? Resume { get; init; }

    /// <summary>Whether the attributes of the contract or of a local service's class refuse some callers.</summary>
    public bool IsGuarded { get; init; }

    /// <summary>Whether the contract or a local service's class has [AllowAnonymous] for the method.</summary>
    public bool IsPublic { get; init; }

    /// <summary>Calls <see cref="ArgumentsForm.Read"/> for the method's type of request.</summary>
    public required Func<ReadOnlyMemory<byte>, ExpansionLimit, bool, CallArguments> ReadArguments { get; init; }
}
