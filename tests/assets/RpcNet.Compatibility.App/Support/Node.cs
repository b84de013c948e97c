using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Compatibility.App.Contracts;
using RpcNet.Compatibility.App.Services;
using RpcNet.Hosting;

namespace RpcNet.Compatibility.App.Support;

/// <summary>A host on loopback that serves <see cref="IOrders"/> until the process ends.</summary>
internal sealed class Node(WebApplication application)
{
    /// <summary>The settings that every host of this process has, before its own.</summary>
    public static string[] CommonSettings { get; set; } = [];

    public WebApplication Application => application;

    public string Address => Get<IRpcNetEndpoint>().LocalEndPoint!.ToString();

    public static Task<Node> StartAsync(Action<IRpcNetBuilder>? configure = null, params string[] settings) =>
        StartAsync(configure, static _ => { }, settings);

    /// <param name="configure">Adds to the host.</param>
    /// <param name="map">Adds HTTP endpoints.</param>
    /// <param name="settings">"Key=value" below the section RpcNet. A host with certificates runs in Production, any other in Development.</param>
    public static async Task<Node> StartAsync(Action<IRpcNetBuilder>? configure, Action<WebApplication> map, params string[] settings)
    {
        settings = [.. CommonSettings, .. settings];
        var hasCertificates = settings.Any(static setting => setting.StartsWith("Certificates:", StringComparison.Ordinal));
        var builder = WebApplication.CreateEmptyBuilder(new() { EnvironmentName = hasCertificates ? "Production" : "Development", ContentRootPath = Environment.CurrentDirectory });
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Configuration.AddCommandLine([.. settings.Append("Listen:Address=127.0.0.1:0").Select(static setting => $"RpcNet:{setting}")]);
        var rpc = builder.Services.AddRouting().AddRpcNet().AddService<IOrders, Orders>();
        configure?.Invoke(rpc);
        var application = builder.Build();
        map(application);
        await application.StartAsync();
        return new Node(application);
    }

    public T Get<T>()
        where T : notnull => application.Services.GetRequiredService<T>();

    public T Connect<T>(string target)
        where T : class => Get<IRpcChannelFactory>().Create(target).CreateClient<T>().WithCallOptions(new RpcCallOptions { WaitForReady = true });
}
