namespace RpcNet.Hosting.Tests.Calls.Overload;

/// <summary>Does a call's work.</summary>
internal delegate Task Dependency(Request request, CancellationToken token);

/// <summary>What handlers wait for. Only the pool and the processor get slower with more calls at a time.</summary>
internal static class Dependencies
{
    public static Dependency Healthy(Testbed bed) => (request, token) => bed.DelayAsync(request.Work, token);

    public static Func<Testbed, Dependency> Hang(double from, double until) => bed => (request, token) =>
        bed.DelayAsync(request.Work + (bed.Now >= from ? Math.Max(0, until - bed.Now) : 0), token);

    public static Func<Testbed, Dependency> Step(double from, double until, double factor) => Slow(from, until, _ => factor);

    public static Func<Testbed, Dependency> Ramp(double from, double until, double factor) =>
        Slow(from, until, progress => 1 + ((factor - 1) * progress));

    /// <summary>Connections that calls get in the order of their arrival.</summary>
    public static Func<Testbed, Dependency> Pool(int size) => bed =>
    {
        var pool = new SemaphoreSlim(size);
        return async (request, token) =>
        {
            await pool.WaitAsync(token);
            try
            {
                await bed.DelayAsync(request.Work, token);
            }
            finally
            {
                pool.Release();
            }
        };
    };

    /// <summary>Cores that all calls share, round robin, in ten time slices a call.</summary>
    public static Func<Testbed, Dependency> Processor(int cores) => bed =>
    {
        const int Slices = 10;
        var runOnCore = Pool(cores)(bed);
        return async (request, token) =>
        {
            for (var i = 0; i < Slices; i++)
            {
                await runOnCore(request with { Work = request.Work / Slices }, token);
            }
        };
    };

    private static Func<Testbed, Dependency> Slow(double from, double until, Func<double, double> factor) => bed => (request, token) =>
    {
        var progress = (bed.Now - from) / (until - from);
        return bed.DelayAsync(request.Work * (progress is >= 0 and < 1 ? factor(progress) : 1), token);
    };
}
