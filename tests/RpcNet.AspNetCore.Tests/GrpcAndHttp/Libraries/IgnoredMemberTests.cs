using System.ComponentModel.DataAnnotations;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.Serialization;
using System.Text.Json.Serialization;
using PolyType;
using RpcNet.Testing;

namespace AspNetCore.Tests.GrpcAndHttp.Libraries;

[RpcService("doors.v1.Ignoring")]
public interface IIgnoring
{
    Task<IgnoredMemberTests.Message> EchoAsync(IgnoredMemberTests.Message message, CancellationToken cancellationToken = default);
}

/// <summary>A member is validated exactly if it arrives, whichever serializer's attribute is on it.</summary>
public sealed class IgnoredMemberTests
{
    private static readonly Dictionary<string, Func<int, Message>> Messages = new()
    {
        ["ignored"] = static n => new() { Plain = new() { Number = n } },
        ["included again"] = static n => new() { Included = n },
        ["JSON"] = static n => new() { Json = new() { Number = n } },
        ["ignored by JSON too"] = static n => new() { Json = new() { Local = n } },
        ["within JSON"] = static n => new() { Json = new() { Items = [new() { Number = n }] } },
        ["beside JSON"] = static n => new() { Json = new(), Plain = new() { Number = n } },
    };

    [Theory]
    [InlineData("ignored", false)]
    [InlineData("included again", true)]
    [InlineData("JSON", true)]
    [InlineData("ignored by JSON too", false)]
    [InlineData("within JSON", true)]
    [InlineData("beside JSON", false)]
    public async Task Member_WithIgnoreDataMember_IsValidatedIfItArrives(string place, bool arrives)
    {
        await using var host = await RpcTestHost.StartAsync(
            static builder => builder.Services.AddRpcNet().AddService<IIgnoring, Ignoring>().AddValidation());
        var client = host.CreateClient<IIgnoring>();

        var echo = await client.EchoAsync(Messages[place](2));
        var fault = await Record.ExceptionAsync(() => client.EchoAsync(Messages[place](9)));

        int?[] numbers = [echo.Plain?.Number, echo.Included, echo.Json?.Number, echo.Json?.Local, echo.Json?.Items?[0].Number];
        Assert.Equal(arrives, numbers.Contains(2));
        Assert.Equal(arrives ? RpcStatusCode.InvalidArgument : null, ((RpcFaultException?)fault)?.Status);
    }

    public sealed class Message
    {
        public AsJson? Json { get; set; }

        public Item? Plain { get; set; }

        [IgnoreDataMember, PropertyShape, Range(1, 3)]
        public int? Included { get; set; }
    }

    public sealed class Item
    {
        public string? Name { get; set; }

        [IgnoreDataMember, Range(1, 3)]
        public int Number { get; set; }
    }

    [RpcJson]
    [SuppressMessage("RpcNet", "RPCNET033", Justification = "The tests are about members that JSON sends anyway.")]
    public sealed class AsJson
    {
        [IgnoreDataMember, Range(1, 3)]
        public int? Number { get; set; }

        [IgnoreDataMember, JsonIgnore, Range(1, 3)]
        public int Local { get; set; }

        public List<Item>? Items { get; set; }
    }

    private sealed class Ignoring : IIgnoring
    {
        public Task<Message> EchoAsync(Message message, CancellationToken cancellationToken) => Task.FromResult(message);
    }
}
