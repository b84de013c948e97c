namespace RpcNet.Core.Tests.Support;

/// <summary>Waits for calls to fail. The test kit can't, because it doesn't reference the product.</summary>
internal static class ExpectedFaults
{
    extension(Eventually)
    {
        public static Task<RpcFaultException> Fault(ValueTask call) =>
            Assert.ThrowsAsync<RpcFaultException>(() => Eventually.Soon(call));

        public static Task<RpcFaultException> Fault<T>(ValueTask<T> call) =>
            Assert.ThrowsAsync<RpcFaultException>(() => Eventually.Soon(call));
    }
}
