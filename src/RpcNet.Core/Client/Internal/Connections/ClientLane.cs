using System.Collections.Concurrent;
using System.Text;
using RpcNet.Framing;
using RpcNet.Memory;
using RpcNet.Transports;

namespace RpcNet.Client.Internal;

/// <summary>The client's end of one lane: the request stream, and the methods defined on it.</summary>
internal sealed class ClientLane : IAsyncDisposable
{
    private readonly ConcurrentDictionary<RpcMethod, uint> _methods = new(ReferenceEqualityComparer.Instance);
    private readonly Lock _defining = new();

    private readonly ITransportStream _stream;

    private ClientLane(ITransportStream stream, LaneWriter writer)
    {
        _stream = stream;
        Writer = writer;
    }

    public LaneWriter Writer { get; }

    public static async Task<ClientLane> OpenAsync(
        ITransportConnection connection, int laneId, int maxQueuedBytes, MemoryAccount memory, Action<Exception> onFailed,
        CancellationToken cancellationToken)
    {
        var stream = await connection.OpenStreamAsync(TransportStreamDirection.Unidirectional, cancellationToken).ConfigureAwait(false);
        var preface = new byte[2 * VarInt.MaxLength];
        var length = VarInt.Write(preface, StreamType.Lane);
        length += VarInt.Write(preface.AsSpan(length), laneId);
        await stream.WriteAsync(preface.AsMemory(0, length), endStream: false, cancellationToken).ConfigureAwait(false);
        return new ClientLane(stream, new LaneWriter(stream, maxQueuedBytes, memory, onFailed));
    }

    /// <summary>
    /// Returns the method's id on this lane, and defines the method on first use. The definition is sent before any request that uses it.
    /// </summary>
    /// <exception cref="RpcFaultException">ResourceExhausted; too many methods.</exception>
    public uint GetMethodId(RpcMethod method) => _methods.TryGetValue(method, out var id) ? id : Define(method);

    public ValueTask DisposeAsync()
    {
        Writer.Dispose();
        return _stream.DisposeAsync();
    }

    private uint Define(RpcMethod method)
    {
        lock (_defining)
        {
            if (_methods.TryGetValue(method, out var id))
            {
                return id;
            }

            if (_methods.Count >= WireLimits.MethodsPerLane)
            {
                throw new RpcFaultException(
                    RpcStatusCode.ResourceExhausted,
                    $"A lane supports at most {WireLimits.MethodsPerLane} methods. Create one RpcMethod instance for each method and reuse it.")
                {
                    MayHaveExecuted = false,
                    Origin = FaultOrigin.Local,
                };
            }

            id = (uint)_methods.Count + 1;
            var name = Encoding.UTF8.GetBytes(method.FullName);
            if (name.Length > WireLimits.MethodNameBytes)
            {
                throw new RpcFaultException(
                    RpcStatusCode.InvalidArgument, $"The method name has {name.Length} bytes; the limit is {WireLimits.MethodNameBytes}.")
                {
                    MayHaveExecuted = false,
                    Origin = FaultOrigin.Local,
                };
            }

            Writer.Append(
                FrameHeader.Create(FrameType.DefineMethod, FrameFlags.None, 0, name.Length, 0, id), [], name, inline: false, out _);
            _methods[method] = id;
            return id;
        }
    }
}
