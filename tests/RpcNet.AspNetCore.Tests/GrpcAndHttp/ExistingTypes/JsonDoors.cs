using System.Text.Json;
using AspNetCore.Tests.GrpcAndHttp.Conversion;
using RpcNet.Descriptions;
using RpcNet.Hosting;
using RpcNet.Testing;

namespace AspNetCore.Tests.GrpcAndHttp.ExistingTypes;

/// <summary>The ways in which JSON reaches the contracts of this folder.</summary>
public sealed class JsonDoors : IAsyncLifetime
{
    private RpcTestHost _host = null!;

    internal Deployment Deployment { get; } = new()
    {
        Serve = static rpc => Serve(rpc),
        MapWorker = static app =>
        {
            Map(app);
            app.MapRpcService<IStrictPeople>();
        },
        ConfigureFront = static builder =>
        {
            builder.Services.AddOpenApi().AddRpcClient<IClockCalendar>(Deployment.Target);
            builder.Services.AddRpcClient<IPlainCalendar>(Deployment.Target);
            builder.Services.AddRpcClient<ILenientPeople>(Deployment.Target);
        },
        MapFront = static app =>
        {
            Map(app);
            app.MapOpenApi();
        },
    };

    public static IRpcNetBuilder Serve(IRpcNetBuilder rpc) => rpc
        .AddService<IClockCalendar, Calendar>().AddService<IPlainCalendar, Calendar>()
        .AddService<IStrictPeople, People>().AddService<ILenientPeople, People>();

    /// <summary>Expects the same answer from a local door, a forwarding door and the tool. Their names differ in case.</summary>
    public async Task AssertAnswerAsync(string service, string method, string value, string expected)
    {
        var arguments = $$"""{"value":{{value}}}""";
        string[] answers =
        [
            (await ShelfFixture.PostAsync(Deployment.Worker, method, arguments, service)).Body,
            (await ShelfFixture.PostAsync(Deployment.Front, method, arguments, service)).Body,
            await CallAsToolAsync($"{service}/{method}", arguments),
        ];
        Assert.All(answers, answer => Assert.Equal(Normalize(expected), Normalize(answer), ignoreCase: true));

        static string Normalize(string json) => JsonSerializer.Serialize(JsonElement.Parse(json));
    }

    public async Task<string> CallAsToolAsync(string name, string arguments)
    {
        var method = (await RpcServerDescription.GetAsync(_host.Channel, "existing.")).Methods.Single(m => m.FullName == name);
        return (await method.InvokeAsync(_host.Channel, JsonElement.Parse(arguments)).SingleAsync()).GetRawText();
    }

    public async ValueTask InitializeAsync()
    {
        await Deployment.StartAsync();
        _host = Deployment.Own(await RpcTestHost.StartAsync(static builder => Serve(builder.Services.AddRpcNet())));
    }

    public ValueTask DisposeAsync() => Deployment.DisposeAsync();

    private static void Map(WebApplication app)
    {
        app.MapRpcService<IClockCalendar>();
        app.MapRpcService<IPlainCalendar>();
        app.MapRpcService<ILenientPeople>();
    }
}
