using System.Text.Json;
using RpcNet.Descriptions;
using RpcNet.Testing;

namespace AspNetCore.Tests.GrpcAndHttp.GrpcCode;

/// <summary>"rpcnet call" and the dashboard use these descriptions.</summary>
public sealed class DescriptionTests : IAsyncLifetime
{
    private RpcTestHost _host = null!;
    private RpcServerDescription _description = null!;

    public async ValueTask InitializeAsync()
    {
        _host = await RpcTestHost.StartAsync(static builder => builder.Services.AddSingleton<Script>().AddRpcNet(Deployment.SetApartTheClasses).AddGrpcService<GrpcProbe>());
        _description = await RpcServerDescription.GetAsync(_host.Channel, "doors.");
    }

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    [Fact]
    public async Task EveryMethod_TakesItsExample()
    {
        foreach (var method in _description.Methods.Where(static m => m.Name != "NotOverridden"))
        {
            var input = method.CreateExampleInput() is { } item ? new[] { JsonElement.Parse(item) }.ToAsyncEnumerable() : null;
            var answer = await method.InvokeAsync(_host.Channel, method.CreateExampleRequest() is { } json ? JsonElement.Parse(json) : default, input).SingleAsync();

            Assert.Contains("\"text\":\"text\"", answer.GetRawText());
            Assert.Equal(method.Name == "Read", method.Idempotent);
        }
    }

    [Theory]
    [InlineData("""{"big_number":9007199254740993,"unsigned":"18446744073709551615"}""", """{"bigNumber":"9007199254740993","unsigned":"18446744073709551615",""")]
    [InlineData("""{"color":"COLOR_RED","ratio":0.10}""", """ "ratio":0.1,"color":"COLOR_RED" """)]
    [InlineData("""{"byNumber":{"7":"a"},"at":"2026-01-31T13:00:00+01:00","count":0}""", """ "byNumber":{"7":"a"},"at":"2026-01-31T12:00:00Z","count":0""")]
    [InlineData("""{"extra":{"a":[1,null]},"parent":{"number":3}}""", """ "extra":{"a":[1,null]},"parent":{ """)]
    [InlineData(null, """{"bigNumber":"0",""")]
    public async Task Json_IsThatOfProtobuf(string? sent, string expected) => Assert.Contains(expected.Trim(), (await CopyAsync(sent)).GetRawText());

    [Fact]
    public async Task WrongJson_IsExplained()
    {
        Assert.Contains("colour", (await Assert.ThrowsAsync<JsonException>(() => CopyAsync("""{"colour":1}"""))).Message);
        Assert.Equal(RpcStatusCode.InvalidArgument, (await Assert.ThrowsAsync<RpcFaultException>(() => CopyAsync("""{"word":"a","number":1}"""))).Status);
    }

    private async Task<JsonElement> CopyAsync(string? json) =>
        await _description.Methods.Single(static m => m.Name == "Copy").InvokeAsync(_host.Channel, json is null ? default : JsonElement.Parse(json)).SingleAsync();
}
