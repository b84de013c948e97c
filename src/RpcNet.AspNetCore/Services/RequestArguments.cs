using RpcNet.Framing;
using RpcNet.Messages;

namespace RpcNet.AspNetCore.Services;

/// <summary>
/// Creates the arguments of one request within the memory budget. The length of JSON says little about the size of its
/// objects. So a request first gets a small allowance, and starts again in a turn if it needs more.
/// </summary>
internal sealed class RequestArguments(HttpMethodModel model, RequestLimits limits, RequestMemory memory)
{
    /// <summary>What any request can have without a turn. Longer JSON always waits for one.</summary>
    private const int Allowance = 1 << 20;

    private const int AllowancePerByte = 4;

    public object? Value { get; private set; }

    /// <exception cref="RpcFaultException">The JSON isn't what the method takes, expands too much, or finds no room.</exception>
    public async ValueTask CreateAsync(ReadOnlyMemory<byte> json, bool isForwarded, CancellationToken cancellationToken)
    {
        if (json.Length > Allowance || !TryCreate(json, isForwarded, AllowanceOf(json)))
        {
            await CreateInTurnAsync(json, isForwarded, cancellationToken).ConfigureAwait(false);
        }
    }

    public void Release()
    {
        Value = null;
        memory.ReleaseArguments();
    }

    private static long AllowanceOf(ReadOnlyMemory<byte> json) => Allowance + (AllowancePerByte * (long)json.Length);

    private Task CreateInTurnAsync(ReadOnlyMemory<byte> json, bool isForwarded, CancellationToken cancellationToken) =>
        limits.Memory.RunInTurnAsync(
            () =>
            {
                memory.ThrowIfNoRoom();
                TryCreate(json, isForwarded, room: long.MaxValue);
            },
            cancellationToken);

    /// <summary>Returns false if the arguments need more than the room, but may be within the limits for one request.</summary>
    private bool TryCreate(ReadOnlyMemory<byte> json, bool isForwarded, long room)
    {
        // Nobody has authorized the caller of a forwarded request yet.
        var most = isForwarded ? limits.Expansion.Within(Math.Max(limits.Memory.MaxExpansion, AllowanceOf(json))) : limits.Expansion;
        var limit = most.Within(room);
        try
        {
            var arguments = model.ReadArguments(json, limit, isForwarded);
            memory.HoldArguments(arguments.Bytes);
            Value = arguments.Value;
            return true;
        }
        catch (ExpansionException e) when (limit == most)
        {
            throw limit.CreateFault(e);
        }
        catch (ExpansionException)
        {
            return false;
        }
        catch (Exception e) when (e.IsOutOfMemory())
        {
            throw limits.Memory.Refuse(OutsideMemory.Exhausted);
        }
    }
}
