using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace Aot.Hosted;

internal static class Checks
{
    public static DirectoryInfo Folder { get; } = Directory.CreateTempSubdirectory("rpcnet-aot-");

    [FeatureSwitchDefinition("AllPackages")]
    public static bool HasAllPackages => AppContext.TryGetSwitch("AllPackages", out var isOn) && isOn;

    public static void Check<T>(string what, T expected, T actual)
    {
        var passed = Equals(expected, actual);
        Console.WriteLine(passed ? $"ok: {what}" : $"FAILED: {what}: expected {expected}, but got {actual}");
        Environment.ExitCode |= passed ? 0 : 1;
    }

    public static void Configure(IHostApplicationBuilder builder, params string[] settings)
    {
        builder.Logging.ClearProviders().AddSimpleConsole().SetMinimumLevel(LogLevel.Error);
        builder.Configuration["RpcNet:Certificates:DevelopmentDirectory"] = Folder.FullName;
        foreach (var pair in settings.Prepend("Listen:Address=127.0.0.1:0").Select(static s => s.Split('=', 2)))
        {
            builder.Configuration[$"RpcNet:{pair[0]}"] = pair[1];
        }
    }

    public static async Task<IHost> StartAsync(Action<IRpcNetBuilder> add, params string[] settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = Environments.Development });
        Configure(builder, settings);
        add(builder.Services.AddRpcNet());
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    public static T Get<T>(this IHost host)
        where T : notnull => host.Services.GetRequiredService<T>();

    public static string GetAddress(this IHost host) => $"{host.Get<IRpcNetEndpoint>().LocalEndPoint}";

    /// <summary>Returns the result, or the status of the fault.</summary>
    public static async Task<string> OutcomeAsync(Task<string> call)
    {
        try
        {
            return await call;
        }
        catch (RpcFaultException e)
        {
            return e.Status.ToString();
        }
    }

    /// <summary>The script that runs this program limits the time.</summary>
    public static async Task UntilAsync(Func<Task<bool>> condition)
    {
        while (!await condition())
        {
            await Task.Delay(50);
        }
    }
}
