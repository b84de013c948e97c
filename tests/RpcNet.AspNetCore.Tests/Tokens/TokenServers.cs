using System.Security.Claims;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.AspNetCore.Tests.Support;
using RpcNet.Client;
using RpcNet.Hosting;
using RpcNet.Testing;
using RpcNet.Transports;

namespace RpcNet.AspNetCore.Tests.Tokens;

/// <summary>Three servers with the same settings and rules: a web application's Kestrel and RpcNet, and the RpcNet of a worker without ASP.NET Core.</summary>
internal sealed class TokenServers(WebHost web, RpcTestHost worker, IdentityProvider provider) : IAsyncDisposable
{
    public const string Section = "Authentication:Schemes:Bearer:";

    private readonly RpcChannel _toWeb = Connect(worker, web.Services, "to-web");
    private readonly RpcChannel _toWorker = Connect(worker, worker.Services, "to-worker");

    public IdentityProvider Provider => provider;

    public RpcTestHost Worker => worker;

    public IServiceProvider[] Services => [web.Services, worker.Services];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Starts the servers. The settings are pairs "key=value" with spaces between them.</summary>
    public static async Task<TokenServers> StartAsync(
        string settings, Action<IServiceCollection>? inWeb = null, Action<IServiceCollection>? inWorker = null, TimeProvider? time = null)
    {
        var provider = new IdentityProvider();
        var section = settings.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static s => s.Split('=', 2)).ToDictionary(static s => Section + s[0], static string? (s) => s[1]);
        var worker = await RpcTestHost.StartAsync(
            builder =>
            {
                Serve(builder.Services).AddJwtBearer(o => o.BackchannelHttpHandler = provider);
                inWorker?.Invoke(builder.Services);
            },
            new RpcTestHostOptions { Settings = section, Time = time },
            Token);
        var web = await WebHost.StartAsync(
            builder =>
            {
                builder.Configuration.AddInMemoryCollection(section);
                builder.Configuration["RpcNet:Listen:Address"] = "0.0.0.0:7000";
                builder.Services.AddAuthorization().AddAuthentication().AddJwtBearer(o => o.BackchannelHttpHandler = provider);
                Serve(builder.Services).AddJwtBearer();
                inWeb?.Invoke(builder.Services);
                worker.Join(builder.Services);
            },
            static app =>
            {
                app.MapGet("Who", [Authorize(AuthenticationSchemes = "Bearer")] static (context) => context.Response.WriteAsync(Describe(context.User)));
                app.MapGet("Admin", [Authorize(Roles = "admin")] static (context) => context.Response.WriteAsync(Describe(context.User)));
            });
        return new TokenServers(web, worker, provider);
    }

    /// <summary>Returns the answers of the three servers: the HTTP status, and the user after 200.</summary>
    public async Task<string[]> AskAsync(string method, params string[] authorization)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(method, UriKind.Relative));
        request.Headers.TryAddWithoutValidation("Authorization", authorization);
        using var response = await web.Client.SendAsync(request, Token);
        return [$"{(int)response.StatusCode}{await response.Content.ReadAsStringAsync(Token)}", await CallAsync(_toWeb, method, authorization), await CallAsync(_toWorker, method, authorization)];
    }

    public static async Task<string> CallAsync(RpcChannel channel, string method, params string[] authorization)
    {
        var metadata = new RpcMetadata();
        Array.ForEach(authorization, value => metadata.Add("authorization", value));
        try
        {
            var descriptor = new RpcUnaryMethod<string, string>("t", method, RpcMarshaller.Value<string>(), RpcMarshaller.Value<string>());
            return $"200{await channel.InvokeUnaryAsync(descriptor, "", new RpcCallOptions { Metadata = metadata }, Token)}";
        }
        catch (RpcFaultException e)
        {
            return e.Status switch { RpcStatusCode.Unauthenticated => "401", RpcStatusCode.PermissionDenied => "403", _ => e.Message };
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _toWeb.DisposeAsync();
        await _toWorker.DisposeAsync();
        await web.DisposeAsync();
        await worker.DisposeAsync();
        provider.Dispose();
    }

    private static IRpcNetBuilder Serve(IServiceCollection services) => services.AddRpcNet()
        .MapUnary<string, string>("t/Who", [Authorize(AuthenticationSchemes = "Bearer")] static (_, call, _) => new(Describe(call.User)))
        .MapUnary<string, string>("t/AdminProcess", [Authorize(Roles = "admin", AuthenticationSchemes = "Certificate")] static (_, _) => new(""))
        .MapUnary<string, string>("t/Admin", [Authorize(Roles = "admin")] static (_, call, _) => new(Describe(call.User)));

    private static string Describe(ClaimsPrincipal user) => $" {user.Identity!.Name} {string.Join(' ', user.Claims.Select(static c => $"{c.Type}={c.Value}").Distinct())}";

    private static RpcChannel Connect(RpcTestHost host, IServiceProvider server, string name) => new(
        host.Network.CreateTransport(name),
        new RpcChannelOptions
        {
            Target = server.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint!,
            Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust },
        });
}
