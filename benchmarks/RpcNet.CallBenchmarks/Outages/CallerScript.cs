namespace RpcNet.CallBenchmarks.Outages;

/// <summary>The calls that the coordinator can ask of the caller, besides the load.</summary>
internal enum CallerScript
{
    /// <summary>One write on the caller's channel.</summary>
    Write,

    /// <summary>One write on a new channel to <see cref="NameServer.Name"/>.</summary>
    WriteByName,

    /// <summary>Opens the channels of the <see cref="RestartStorm"/>.</summary>
    ConnectClients,

    /// <summary>All channels of the <see cref="RestartStorm"/> write until they have an answer.</summary>
    ReconnectClients,

    /// <summary>The streams and writes of <see cref="Subscriptions"/>.</summary>
    Subscribe,

    /// <inheritdoc cref="Disturbance.OpenStreams"/>
    OpenStreams,

    /// <inheritdoc cref="Disturbance.GrowStreams"/>
    GrowStreams,

    /// <inheritdoc cref="Disturbance.CrowdServer"/>
    CrowdServer,
}
