using System.ComponentModel.DataAnnotations;
using RpcNet;

namespace RpcNetCluster1;

/// <summary>What a worker does.</summary>
[RpcService("work.v1.Work")]
public interface IWork
{
    /// <summary>Squares a number. Idempotent, so that a call is tried again at another worker when one fails.</summary>
    [RpcMethod(Idempotent = true)]
    [RpcError<TooLargeException>(RpcStatusCode.OutOfRange)]
    ValueTask<Square> SquareAsync([Range(0, int.MaxValue)] int number, CancellationToken cancellationToken = default);
}

/// <summary>A square, and who computed it.</summary>
public sealed record Square(int Value, string Worker);

/// <summary>A worker throws it, and the caller catches it. It's an answer, so the call isn't tried again.</summary>
public sealed class TooLargeException(int limit) : Exception($"The largest number is {limit}.")
{
    /// <summary>The largest number that the worker can square.</summary>
    public int Limit { get; } = limit;
}
