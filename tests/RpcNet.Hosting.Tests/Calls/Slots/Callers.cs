namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>Who makes a test's calls, as the workers see it.</summary>
public enum Callers
{
    OneProcess,
    ThreeProcesses,

    /// <summary>One process that names a different tenant in each call.</summary>
    TenantPerCall,
}
