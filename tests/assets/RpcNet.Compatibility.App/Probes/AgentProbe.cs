using Microsoft.Extensions.DependencyInjection;
using RpcNet.Compatibility.App.Contracts;
using RpcNet.Compatibility.App.Support;

namespace RpcNet.Compatibility.App.Probes;

/// <summary>
/// A member and an agent in a folder with their certificates. The member's calls wait for the agent's only slot, and their
/// lists are long enough for a table of names.
/// </summary>
internal static class AgentProbe
{
    public static async Task CallAsync()
    {
        var hub = await Node.StartAsync(static rpc => rpc.AddCluster().AcceptAgents(), "Certificates:Directory=hub");
        await Mailbox.PostAsync("server", hub.Address);
        var printer = hub.Connect<IPrinter>("agents:name=office");
        var pages = Enumerable.Range(1, 100).Select(static number => new Sheet(number, $"page {number}")).ToList();

        var answers = await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => printer.PrintAsync(pages).AsTask()));

        pages.Reverse();
        Facts.Add("whole answers", $"{answers.Count(answer => answer.SequenceEqual(pages))}");
        await Mailbox.PostAsync("done");
    }

    public static async Task ServeAsync()
    {
        var printer = new Printer();
        var hub = await Mailbox.ReceiveAsync("server");
        await Node.StartAsync(rpc => rpc.AddService<IPrinter>(printer).AddAgent(hub), "Certificates:Directory=office");
        await Mailbox.ReceiveAsync("done");
        Facts.Add("runs", $"{printer.Runs}");
    }

    private sealed class Printer : IPrinter
    {
        /// <summary>Runs that overlap count as one.</summary>
        public int Runs { get; private set; }

        public async ValueTask<List<Sheet>> PrintAsync(List<Sheet> pages, CancellationToken cancellationToken)
        {
            var before = Runs;
            await Task.Delay(TimeSpan.FromMilliseconds(200), cancellationToken);
            Runs = before + 1;
            pages.Reverse();
            return pages;
        }
    }
}
