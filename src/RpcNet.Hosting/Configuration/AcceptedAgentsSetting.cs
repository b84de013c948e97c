namespace RpcNet.Hosting.Configuration;

/// <summary>The section RpcNet:AcceptedAgents as it applies now.</summary>
internal sealed class AcceptedAgentsSetting(RpcNetSettings settings)
{
    private volatile AgentPermissions _current = new(settings.Options.AcceptedAgents);

    public event Action? Changed;

    public AgentPermissions Current => _current;

    public void Replace(RpcNetAcceptedAgentsOptions options)
    {
        // Removing the last permission must not grant all of them.
        _current = new AgentPermissions(options, staysRestricted: _current.IsRestricted);
        Changed?.Invoke();
    }
}
