using System.ComponentModel;

namespace RpcNet.Hosting;

/// <summary>Options of 0.1. Use MaxMessageBytes and MaxMetadataBytes.</summary>
[Obsolete("Use MaxMessageBytes and MaxMetadataBytes."), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RpcNetLimitsOptions
{
    /// <summary>Has no effect.</summary>
    [Obsolete(Obsoletions.NoEffect)]
    public int InlinePayloadBytes { get; set; } = 16 * 1024;

    /// <summary>Forwards to MaxMessageBytes.</summary>
    public int MessageBytes { get => Owner.MaxMessageBytes; set => Owner.MaxMessageBytes = value; }

    /// <summary>Forwards to MaxMetadataBytes.</summary>
    public int MetadataBytes { get => Owner.MaxMetadataBytes; set => Owner.MaxMetadataBytes = value; }

    /// <summary>Forwards to the limits of each connection.</summary>
    public int CallsPerConnection { get => Owner.MaxCallsPerConnection; set => Owner.MaxCallsPerConnection = value; }

    /// <summary>Has no effect.</summary>
    [Obsolete(Obsoletions.NoEffect)]
    public int LaneQueueBytes { get; set; } = 1024 * 1024;

    /// <summary>Has no effect.</summary>
    [Obsolete(Obsoletions.NoEffect)]
    public int Lanes { get; set; } = 2;

    internal RpcNetServerOptions Owner { get; init; } = new();
}
