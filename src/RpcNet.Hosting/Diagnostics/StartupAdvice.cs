namespace RpcNet.Hosting;

/// <summary>Sentences that several errors of the start share.</summary>
internal static class StartupAdvice
{
    /// <summary>For each thing that a host lacks in a test, because only its deployment provides it.</summary>
    public const string ForTests = "In a test, call services.AddRpcTestNetwork() from the package RpcNet.Testing.";
}
