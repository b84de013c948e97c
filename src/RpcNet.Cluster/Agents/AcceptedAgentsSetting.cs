namespace RpcNet.Cluster.Agents;

/// <summary>The section RpcNet:AcceptedAgents as it applies now.</summary>
internal sealed class AcceptedAgentsSetting(AgentPermissions initial)
{
    private volatile AgentPermissions _current = initial;

    public event Action? Changed;

    public AgentPermissions Current => _current;

    public void Replace(IDictionary<string, string> allowedTags, int maxAgents)
    {
        _current = new AgentPermissions(allowedTags, maxAgents, _current.IsDevelopment);
        Changed?.Invoke();
    }
}
