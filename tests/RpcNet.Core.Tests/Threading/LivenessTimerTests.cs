using RpcNet.Threading;

namespace RpcNet.Core.Tests.Threading;

/// <summary>Deadlines and liveness depend on this timer, so it must work while memory is short.</summary>
public sealed class LivenessTimerTests
{
    [Fact]
    public void Timer_ThatIsSet_MovesWithoutMemory()
    {
        using var timer = new LivenessTimer(TimeProvider.System, static () => { });
        timer.Set(TimeSpan.FromMinutes(50));

        Allocations.AssertNone(() => timer.Set(TimeSpan.FromMinutes(40)));
    }

    [Fact]
    public async Task Callback_ThatRunsOutOfMemory_RunsAgain()
    {
        var runs = 0;
        using var timer = new LivenessTimer(TimeProvider.System, () =>
        {
            if (Interlocked.Increment(ref runs) < 3)
            {
                throw new InsufficientMemoryException();
            }
        });

        timer.Set(TimeSpan.Zero);

        await Eventually.True(() => Volatile.Read(ref runs) == 3);
    }
}
