using System.ComponentModel.DataAnnotations;
using RpcNet;

namespace RpcNetService1;

/// <summary>What the service does. A source generator writes its client and its server base.</summary>
[RpcService("greeter.v1.Greeter")]
public interface IGreeter
{
    /// <summary>Greets by name.</summary>
    [RpcMethod(Idempotent = true)]
    [RpcError<ReservedNameException>]
    ValueTask<Greeting> GreetAsync([Required, StringLength(50)] string name, CancellationToken cancellationToken = default);
}

/// <summary>A greeting, and how many there were before it.</summary>
public sealed record Greeting(string Text, int Before);

/// <summary>The service throws it, and the caller catches it.</summary>
public sealed class ReservedNameException(string name) : Exception($"The name '{name}' is reserved.")
{
    /// <summary>The name that was refused.</summary>
    public string Name { get; } = name;
}
