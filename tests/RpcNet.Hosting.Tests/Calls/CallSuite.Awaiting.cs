using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls;

public abstract partial class CallSuite
{
    /// <summary>gRPC's calls have tasks, which block until the answer is there.</summary>
    [Fact(Timeout = Limit)]
    [Turn(6)]
    public async Task Result_OfAnUnfinishedCall_ThrowsAndTheCallGoesOn()
    {
        var answer = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Exchange.OnCall = (_, token) => new ValueTask(answer.Task.WaitAsync(token));
        var client = await StartAsync();
        for (var i = 0; i < 2; i++)
        {
            var call = client.AskAsync(new Message([], "hello"));
            Assert.Contains("AsTask()", Assert.Throws<InvalidOperationException>(() => call.Result).Message);
            answer.TrySetResult();
            Assert.Equal("hello", (await call).Text);
            answer = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        answer.SetResult();
        Assert.Equal("hello", await Task.Run(() => client.AskAsync(new Message([], "hello")).AsTask().Result.Text));
    }
}
