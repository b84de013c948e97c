using System.Diagnostics;
using System.Text.Json.Nodes;
using RpcNet.AspNetCore.Tests.Support;
using static Microsoft.Playwright.Assertions;

namespace RpcNet.AspNetCore.Tests;

/// <summary>Ann raises an event, and Bob's Blazor page or hub reloads his account in her flow.</summary>
[Tier(Tier.CI)]
public sealed class SharedEventTests(Browser browser) : IAsyncLifetime
{
    private const string App = "RpcNet.Blazor.App";
    private const string RaiseInRequest = "async () => { await fetch('/raise-in-request'); }";
    private const string RaiseInCall = "async () => { await fetch('/raise-in-call'); }";

    /// <summary>SignalR's JSON protocol over a WebSocket. The page shows the last message.</summary>
    private const string ConnectToHub = """
        () => new Promise(connected => {
            const socket = new WebSocket(`ws://${location.host}/hub`);
            const send = message => socket.send(JSON.stringify(message) + '\x1e');
            const output = document.body.appendChild(document.createElement('output'));
            window.invoke = target => send({ type: 1, invocationId: target, target, arguments: [] });
            socket.onopen = () => send({ protocol: 'json', version: 1 });
            socket.onmessage = event => {
                connected();
                const messages = event.data.split('\x1e').filter(Boolean).map(text => JSON.parse(text));
                messages.filter(m => m.type === 1).forEach(m => output.textContent = m.arguments[0]);
                messages.filter(m => m.error).forEach(m => output.textContent = m.error);
            };
        })
        """;

    private ChildProcess _site = null!;
    private string _address = "";

    public async ValueTask InitializeAsync() => await StartAsync(Repository.Executable(Repository.Assets, App));

    [Fact(Timeout = 120_000)]
    public async Task Component_InAStrangersFlow_NeverGetsHerAccount()
    {
        await using var bob = await SignInAsync("bob");
        await using var ann = await SignInAsync("ann");

        await ann.Page.EvaluateAsync(RaiseInRequest);
        await ExpectAsync(bob, round: 1, "bob");
        await ann.Page.EvaluateAsync(RaiseInCall);
        await ExpectAsync(bob, round: 2, "bob");
        await ann.Page.ClickAsync("#raise");
        await ExpectAsync(bob, round: 3, "bob");
        await ExpectAsync(ann, round: 3, "ann");
        bob.AssertNoErrors();
    }

    [Fact(Timeout = 120_000)]
    public async Task Circuit_AfterAReconnect_HasItsUser()
    {
        await using var ann = await SignInAsync("ann");
        await using var bob = await browser.OpenAsync("about:blank");
        Microsoft.Playwright.IWebSocketRoute? socket = null;
        await bob.Page.RouteWebSocketAsync(static _ => true, route => (socket = route).ConnectToServer());
        await bob.Page.GotoAsync($"{_address}/sign-in?name=bob");
        await ExpectAsync(bob, round: 0, "bob");

        var lost = socket!;
        await lost.CloseAsync(new() { Code = 4000 });
        await Eventually.True(() => socket != lost);
        await Expect(bob.Page.Locator("#components-reconnect-modal dialog[open]")).ToHaveCountAsync(0);

        await bob.Page.ClickAsync("#raise");
        await ExpectAsync(bob, round: 1, "bob");
        await ann.Page.ClickAsync("#raise");
        await ExpectAsync(bob, round: 2, "bob");
    }

    [Fact(Timeout = 120_000)]
    public async Task Hub_InAStrangersFlow_CallsAsNobodyOrAsTheNamedUser()
    {
        await using var bob = await SignInAsync("bob");
        await using var ann = await SignInAsync("ann");
        await bob.Page.EvaluateAsync(ConnectToHub);
        await ann.Page.EvaluateAsync(ConnectToHub);
        await bob.Page.EvaluateAsync("() => invoke('Watch')");
        await Expect(bob.Page.Locator("output")).ToHaveTextAsync("bob");

        foreach (var (index, raise) in ((string[])[RaiseInRequest, RaiseInCall, "() => invoke('Raise')"]).Index())
        {
            await ann.Page.EvaluateAsync(raise);

            // The hub's scope has ended. Its calls have the deadline of the current flow.
            var deadline = raise == RaiseInCall ? " in a hurry" : "";
            await Expect(bob.Page.Locator("output")).ToHaveTextAsync($"{index + 1}: nobody{deadline}, bob{deadline}");
        }
    }

    /// <summary>.NET then can't generate the type of RpcNet's hub filter.</summary>
    [Fact(Timeout = 120_000)]
    public async Task Hub_WithoutStackTraceSupport_StartsAndForwardsNoUser()
    {
        var program = Path.Combine(Repository.Binaries(Repository.Assets, App), App);
        var settings = JsonNode.Parse(await File.ReadAllTextAsync($"{program}.runtimeconfig.json"))!;
        settings["runtimeOptions"]!["configProperties"]!["System.Diagnostics.StackTrace.IsSupported"] = false;
        await File.WriteAllTextAsync($"{program}.lean.json", settings.ToJsonString());
        await _site.DisposeAsync();
        await StartAsync("dotnet", "exec", "--runtimeconfig", $"{program}.lean.json", $"{program}.dll");

        await using var bob = await SignInAsync("bob");
        await bob.Page.EvaluateAsync(ConnectToHub);
        await bob.Page.EvaluateAsync("() => invoke('Watch')");

        // The site's own filter refuses the call if the worker doesn't see Bob.
        await Expect(bob.Page.Locator("output")).ToContainTextAsync("Unknown account.");
    }

    public ValueTask DisposeAsync() => _site.DisposeAsync();

    /// <summary>The clients that don't have the circuit's scope call as nobody.</summary>
    private static async Task ExpectAsync(Tab tab, int round, string user)
    {
        await Expect(tab.Page.Locator("#accounts"))
            .ToHaveTextAsync($"{round}: scoped {user}, singleton nobody, named {user}, plain member");
        await Expect(tab.Page.Locator("#detail")).ToHaveTextAsync($"{round}: scoped {user}, owned nobody");
    }

    private async Task StartAsync(params string[] command)
    {
        string[] arguments =
        [
            .. command[1..],
            "--environment=Development", "--urls=http://127.0.0.1:0", "--RpcNet:Listen:Address=127.0.0.1:0", "--RpcNet:Transport:Engine=Tcp",
        ];
        _site = new ChildProcess(new ProcessStartInfo(command[0], arguments)
        {
            WorkingDirectory = Repository.Binaries(Repository.Assets, App),
        });
        _address = (await _site.ExpectAsync("Now listening on: http", TimeSpan.FromSeconds(60))).Split(' ')[^1];
    }

    private async Task<Tab> SignInAsync(string user)
    {
        var tab = await browser.OpenAsync($"{_address}/sign-in?name={user}");
        await ExpectAsync(tab, round: 0, user);
        return tab;
    }
}
