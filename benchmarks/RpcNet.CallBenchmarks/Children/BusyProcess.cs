namespace RpcNet.CallBenchmarks.Children;

/// <summary>Other work on the machine: keeps each of its cores busy until its input ends.</summary>
internal static class BusyProcess
{
    public static int Run()
    {
        for (var core = 0; core < Environment.ProcessorCount; core++)
        {
            new Thread(Compute) { IsBackground = true }.Start();
        }

        LineProtocol.Send(LineProtocol.Ready, true);
        Console.In.ReadToEnd();
        return 0;
    }

    private static void Compute()
    {
        for (var value = 1.0; value > 0; value = Math.Sqrt(value + 2))
        {
        }
    }
}
