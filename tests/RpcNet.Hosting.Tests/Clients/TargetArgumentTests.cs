using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting.Tests.Support;

namespace RpcNet.Hosting.Tests.Clients;

public sealed class TargetArgumentTests
{
    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("'127.0.0.1'")]
    [InlineData("localhost")]
    [InlineData("orders.example")]
    public void Address_WithoutAPort_IsRefusedAtOnce(string address)
    {
        var e = Assert.Throws<ArgumentException>(() => new ServiceCollection().AddRpcClient<IGreeter>(address));

        Assert.Contains("The port is missing", e.Message);
    }

    [Fact]
    public void Name_InPlaceOfTheTarget_IsRefusedWithWhatToWrite()
    {
        var e = Assert.Throws<ArgumentException>(() => new ServiceCollection().AddRpcClient<IGreeter>("backup"));

        Assert.Contains("write name: \"backup\"", e.Message);
    }
}
