using System.Text.Json.Serialization;

namespace AspNetCore.Tests.GrpcAndHttp.Conversion;

[RpcService("doors.v1.Journal")]
public interface IJournal
{
    Task<JournalPage> CopyAsync(JournalPage page, CancellationToken cancellationToken);
}

public sealed record JournalPage(StrictEntry? Strict = null, TolerantEntry? Tolerant = null, OpenEntry? Open = null);

[JsonDerivedType(typeof(StrictSale), "sale")]
public record StrictEntry(int Id);

public sealed record StrictSale(int Id, int Sum) : StrictEntry(Id);

[JsonPolymorphic(IgnoreUnrecognizedTypeDiscriminators = true)]
[JsonDerivedType(typeof(TolerantSale), 1)]
public record TolerantEntry(int Id);

public sealed record TolerantSale(int Id, int Sum) : TolerantEntry(Id);

[RpcFallbackType(typeof(OtherEntry))]
[JsonDerivedType(typeof(OpenSale), "sale")]
public abstract record OpenEntry(int Id);

public sealed record OpenSale(int Id) : OpenEntry(Id);

public sealed record OtherEntry(int Id) : OpenEntry(Id);

public sealed class UnknownDerivedTypeTests
{
    [Fact]
    [Tier(Tier.CI)]
    public async Task Discriminator_Unknown_GivesTheFallbackOrIsRefused()
    {
        await using var deployment = new Deployment
        {
            Serve = static rpc => rpc.AddService<IJournal>(new Journal()),
            MapWorker = static app => app.MapRpcService<IJournal>(),
            ConfigureFront = static builder => builder.Services.AddRpcClient<IJournal>(Deployment.Target),
            MapFront = static app => app.MapRpcService<IJournal>(),
        };
        await deployment.StartAsync();
        (string Member, string Sent, string? Expected)[] cases =
        [
            ("strict", """{"id":1}""", """{"id":1}"""),
            ("strict", """{"$type":"sale","id":1,"sum":2}""", """{"$type":"sale","sum":2,"id":1}"""),
            ("strict", """{"$type":"new","id":1}""", null),
            ("tolerant", """{"$type":1,"id":1,"sum":2}""", """{"$type":1,"sum":2,"id":1}"""),
            ("tolerant", """{"$type":2,"id":1,"sum":2}""", """{"id":1}"""),
            ("open", """{"$type":"new","id":1,"sum":2}""", """{"$type":"OtherEntry","id":1}"""),
        ];
        foreach (var site in new[] { deployment.Worker, deployment.Front })
        {
            foreach (var (member, sent, expected) in cases)
            {
                var (status, body) = await ShelfFixture.PostAsync(site, "Copy", $$"""{"page":{"{{member}}":{{sent}} } }""", "doors.v1.Journal");
                Assert.True(status == (expected is null ? 400 : 200), body);
                Assert.Contains(expected is null ? "$type" : $"\"{member}\":{expected}", body, StringComparison.Ordinal);
            }
        }
    }

    private sealed class Journal : IJournal
    {
        public Task<JournalPage> CopyAsync(JournalPage page, CancellationToken cancellationToken) => Task.FromResult(page);
    }
}
