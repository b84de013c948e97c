using RpcNet.Client;
using RpcNet.Hosting.Admin;

namespace RpcNet.Cli.Doctor;

/// <summary>Asks a server about its application's health checks.</summary>
internal static class ServerHealth
{
    public const string Check = "health";

    /// <summary>Asking runs the application's checks, and one that hangs must not hold up the report.</summary>
    private static readonly RpcCallOptions Briefly = new() { Timeout = TimeSpan.FromSeconds(2) };

    /// <summary>Returns null if the server doesn't tell.</summary>
    /// <param name="channel">A channel to the server alone.</param>
    /// <param name="server">The server's name in the finding.</param>
    public static async Task<Finding?> ExamineAsync(RpcChannel channel, string server, CancellationToken cancellationToken)
    {
        // A call of a method that the server lacks would be in its log.
        var methods = await channel
            .CallAsync<string, List<string>>(BuiltInServices.DescribeMethods, "rpcnet.", cancellationToken: cancellationToken)
            .ConfigureAwait(false);
        if (Has(BuiltInServices.FailingChecks))
        {
            var failing = await channel
                .CallAsync<string, List<string>>(BuiltInServices.FailingChecks, "", cancellationToken: cancellationToken)
                .ConfigureAwait(false);
            if (failing.Count == 0)
            {
                return new Finding(Severity.Ok, Check, $"{server} reports no failing health check");
            }

            return new Finding(
                Severity.Problem,
                Check,
                $"{server} {MemberConditions.DescribeFailing(string.Join(", ", failing))}.",
                "Clients prefer other servers. The server's log says why each check fails.");
        }

        if (Has(BuiltInServices.HealthCheck) && await AskStatusAsync().ConfigureAwait(false) == "NOT_SERVING")
        {
            return new Finding(
                Severity.Note,
                Check,
                $"{server} answers NOT_SERVING, but still gets calls.",
                "Its log names the failing check. Unless RpcNet:Server:FollowHealthChecks is false, clients prefer healthy servers.");
        }

        return null;

        bool Has(string method) => methods.Exists(line => line.StartsWith($"{method} ", StringComparison.Ordinal));

        ValueTask<string> AskStatusAsync() =>
            channel.CallAsync<string, string>(BuiltInServices.HealthCheck, "", options: Briefly, cancellationToken: cancellationToken);
    }
}
