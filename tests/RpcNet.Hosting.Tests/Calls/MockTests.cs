using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls;

public sealed class MockTests
{
    [Fact]
    public void CallOptions_OnAMock_ReturnTheMock()
    {
        IExchange mock = new Exchange();
        Assert.Same(mock, mock.WithTimeout(TimeSpan.FromSeconds(1)).WithMetadata([]).WithCallOptions(new RpcCallOptions()));
    }
}
