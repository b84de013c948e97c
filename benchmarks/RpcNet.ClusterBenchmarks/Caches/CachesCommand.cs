using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;

namespace RpcNet.ClusterBenchmarks.Caches;

/// <summary>Cache invalidation, beside Redis.</summary>
internal static class CachesCommand
{
    public static async Task<int> RunAsync(string[] args)
    {
        // How long an invalidation takes to reach both other members, with RpcNet's backplane and with FusionCache's for Redis.
        // It starts redis-server and three members on loopback. Each member has one cache for each backplane, and they take turns.
        if (args is ["member", .. var settings])
        {
            await Member.RunAsync(settings);
            return 0;
        }

        if (args is ["--help" or "-h"])
        {
            Console.WriteLine("usage: caches [settings of the members, such as --RpcNet:Transport:Engine=Tcp]; needs redis-server");
            return 0;
        }

        const int WarmUp = 6000, Rounds = 3000, RedisPort = 26379, SeedPort = 26380;
        var folder = Directory.CreateTempSubdirectory("rpcnet-cache-bench-");
        List<Process> processes = [];
        try
        {
            var redis = Start("redis-server", "--bind", "127.0.0.1", "--port", $"{RedisPort}", "--save", "");
            while (!Read(redis).Contains("Ready to accept", StringComparison.Ordinal))
            {
            }

            var members = Enumerable.Range(0, 3).Select(i => Start(
                Environment.ProcessPath!,
                [
                    "caches",
                    "member",
                    "--environment=Development",
                    $"--Redis=127.0.0.1:{RedisPort}",
                    $"--RpcNet:Certificates:DevelopmentDirectory={folder.FullName}",
                    $"--RpcNet:Listen:Address=127.0.0.1:{SeedPort + i}",
                    $"--RpcNet:Cluster:Seeds:0=127.0.0.1:{SeedPort}",
                    .. args,
                ])).ToArray();
            Array.ForEach(members, static member => Read(member));
            for (var round = -WarmUp; round < Rounds; round++)
            {
                foreach (var name in round % 2 == 0 ? Member.Backplanes : Enumerable.Reverse(Member.Backplanes))
                {
                    var sender = members[(round + WarmUp) % 3];
                    await sender.StandardInput.WriteLineAsync(name);
                    await Task.Delay(2);
                }
            }

            // The members report at the end, so that nothing but the invalidations runs meanwhile.
            Array.ForEach(members, static member => member.StandardInput.Close());
            var arrivals = members.SelectMany(static member => member.StandardOutput.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries))
                .Select(static line => line.Split(' ')).Select(static p => (Backplane: p[0], Sent: Parse(p[1]), Arrived: Parse(p[2]))).ToList();
            Console.WriteLine("Backplane   invalidations   at both   median µs   p90 µs   p99 µs");
            foreach (var backplane in arrivals.GroupBy(static a => a.Backplane).OrderBy(static g => g.Key, StringComparer.Ordinal))
            {
                var sent = backplane.GroupBy(static a => a.Sent).OrderBy(static g => g.Key).TakeLast(Rounds).ToList();
                var sorted = sent.Select(static g => Stopwatch.GetElapsedTime(g.Key, g.Max(static a => a.Arrived)).TotalMicroseconds).Order().ToList();
                Console.WriteLine(
                    $"{backplane.Key,-9} {sent.Count,15} {sent.Count(static g => g.Count() == 2),9} {sorted[Rounds / 2],11:0} {sorted[Rounds * 9 / 10],8:0} {sorted[Rounds * 99 / 100],8:0}");
            }
        }
        catch (Win32Exception e) when (processes.Count == 0)
        {
            Console.Error.WriteLine($"caches needs redis-server on the PATH. {e.Message}");
            return 1;
        }
        finally
        {
            processes.ForEach(static process => process.Kill());
            folder.Delete(recursive: true);
        }

        return 0;

        static long Parse(string text) => long.Parse(text, CultureInfo.InvariantCulture);

        static string Read(Process process) => process.StandardOutput.ReadLine() ?? throw new InvalidOperationException($"{process.StartInfo.FileName} has ended.");

        Process Start(string program, params string[] arguments)
        {
            processes.Add(Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardInput = true, RedirectStandardOutput = true, WorkingDirectory = folder.FullName })!);
            return processes[^1];
        }
    }
}
