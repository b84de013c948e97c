using System.Text.RegularExpressions;

namespace RpcNet.Samples.Tests.Shop;

/// <summary>The processes and databases of one shop. Shows their logs if the test has failed.</summary>
internal sealed class ShopDeployment(ITestOutputHelper output) : IDisposable
{
    /// <summary>What a worker logs for each order.</summary>
    public const string Handled = @"\d+ x tea";

    private readonly List<ShopProcess> _processes = [];
    private readonly string _seed = Ports.FindAddress();

    public Databases Databases { get; } = new();

    /// <summary>The front end that was started last.</summary>
    public ShopProcess FrontEnd { get; private set; } = null!;

    public void Dispose()
    {
        _processes.ForEach(static process => process.Dispose());
        if (TestContext.Current.TestState?.Result == TestResult.Failed)
        {
            output.WriteLine(string.Join('\n', _processes.SelectMany(static p => p.Lines.Where(static line => !Regex.IsMatch(line, Handled)).Take(1000))));
        }

        Databases.Dispose();
    }

    public void AssertNoErrors() => Assert.DoesNotContain(_processes.SelectMany(static p => p.Lines), static line => Regex.IsMatch(line, @" (ERR|FTL) \["));

    public async Task<HttpClient> StartFrontEndAsync(string engine, int workers, params string[] settings)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no SIGTERM.");
        var web = Start(engine, ["--Urls=http://127.0.0.1:0", $"--RpcNet:Listen:Address={_seed}", $"--Workers={workers}", .. settings]);
        FrontEnd = web;
        var http = new HttpClient { BaseAddress = new Uri((await web.ExpectAsync(@"http://127\.0\.0\.1:\d+")).Value) };
        return await Customers.SignInAsync(http);
    }

    /// <summary>Waits for what a readiness probe checks.</summary>
    public async Task<ShopProcess> StartWorkerAsync(string engine, string role, params string[] settings)
    {
        var worker = Start(engine, [$"--Role={role}", .. settings]);
        await worker.ExpectAsync("Application started");
        await worker.ExpectAsync("Joined the cluster");
        return worker;
    }

    private ShopProcess Start(string engine, params string[] arguments)
    {
        var process = new ShopProcess(Databases, engine, [$"--RpcNet:Cluster:Seeds:0={_seed}", .. arguments]);
        _processes.Add(process);
        return process;
    }
}
