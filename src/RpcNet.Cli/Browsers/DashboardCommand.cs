using System.CommandLine;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Cli.Cluster;
using RpcNet.Cli.Commands;
using RpcNet.Hosting.Admin;

namespace RpcNet.Cli.Browsers;

/// <summary><c>rpcnet dashboard</c>: the dashboard on this machine, for clusters whose members don't serve it.</summary>
internal static class DashboardCommand
{
    public static Command Create()
    {
        var options = new ClusterOptions();
        var port = new Option<int>("--port") { Description = "The port on this machine. Default: a free one.", HelpName = "PORT" };
        port.AcceptRange(0, 65535);
        var command = new Command(
            "dashboard",
            """
            Shows a cluster in the browser: members, calls and events, live. You can also drain and evict members there.

            The command prints the address to open. It runs until Ctrl+C, and only this machine can reach it.
            """)
        {
            port,
        };
        return options.AddTo(command, withJson: false).RunsAsync(async (result, console, token) =>
        {
            var client = await ClusterClient.ConnectAsync(options, result, console, token).ConfigureAwait(false);
            await using var closing = client.ConfigureAwait(false);

            // The member may stop before a browser comes, and then the client must know the others.
            await client.TryReadAsync(token).ConfigureAwait(false);
            await ServeAsync(client, result.GetValue(port), console, token).ConfigureAwait(false);
            return ExitCodes.Interrupted;
        });
    }

    private static async Task ServeAsync(ClusterClient client, int port, ToolConsole console, CancellationToken cancellationToken)
    {
        // Without configuration: what's set for the user's own applications isn't meant for this one.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore().ConfigureKestrel(o => o.Listen(IPAddress.Loopback, port));
        builder.Services.AddRoutingCore();
        builder.Services.AddSingleton<IAdminService>(new ClusterAdmin(client));
        builder.Services.AddSingleton(new MemberConnector(ConnectAsync));
        var isFirst = true;
        builder.Services.AddSingleton(new DashboardPrinter(Print));
        var application = builder.Build();
        await using var stopping = application.ConfigureAwait(false);
        application.UseRouting();
        application.MapRpcNetDashboard("/");
        await application.StartAsync(cancellationToken).ConfigureAwait(false);
        await application.WaitForShutdownAsync(cancellationToken).ConfigureAwait(false);

        void Print(string address)
        {
            if (!isFirst)
            {
                console.Error.Verbatim().WriteLine($"For another browser: {address}");
                return;
            }

            isFirst = false;
            console.Error.WriteLine("Open this address in a browser. Ctrl+C ends the dashboard.");
            console.Output.Verbatim().WriteLine(address);
        }

        async ValueTask<MemberChannel> ConnectAsync(string address, CancellationToken token)
        {
            var connection = await client.OpenAsync(address, token).ConfigureAwait(false);
            return new MemberChannel(connection.Channel, connection);
        }
    }
}
