using System.Buffers;
using RpcNet.Messages;

namespace RpcNet.Serialization;

/// <summary>Gives RpcNet.Grpc, which can't see the internals of RpcNet.Abstractions, the checks that contracts use.</summary>
internal static class ProtobufCosts
{
    /// <inheritdoc cref="ProtobufCostCheck{TType}"/>
    public static Action<ReadOnlyMemory<byte>> CreateCheck<TType>(TType type, Func<TType, IEnumerable<(string, TType?)>> describe)
        where TType : class => new ProtobufCostCheck<TType>(type, describe).Check;

    /// <inheritdoc cref="MeteredInput"/>
    public static ReadOnlySequence<byte> Meter(ReadOnlyMemory<byte> bytes) => MeteredInput.CreateSequence(bytes);

    /// <inheritdoc cref="MeteredInput"/>
    public static TextReader MeterText(byte[] utf8) => new StreamReader(MeteredInput.CreateStream(utf8));
}
