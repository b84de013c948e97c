using System.Diagnostics;

namespace RpcNet.Cluster.Tests.Coordination.Support;

/// <summary>Starts stores and members.</summary>
internal static class Child
{
    /// <summary>Where eng/setup/stores.sh puts servers.</summary>
    public static string Stores { get; } = Path.Combine(Repository.Root, "artifacts", "stores");

    /// <summary>Starts a program outside the clone, which the user of a store may not be able to read.</summary>
    public static ChildProcess Start(string program, params string[] arguments) =>
        new(new ProcessStartInfo(program, arguments) { WorkingDirectory = Path.GetTempPath() });
}
