using System.Reflection;
using RpcNet.Compatibility.Tests.Version01.Support;

namespace RpcNet.Compatibility.Tests.Version01;

/// <summary>The templates, the sample and the tutorial of 0.1 build and run as they are. Only their ports are different.</summary>
public sealed class ProgramTests
{
    [Fact]
    public async Task ServiceTemplate_Greets()
    {
        using var application = new Application(await Sources.ReadAllAsync("templates/content/rpcnet-service"));
        var listen = $"--RpcNet:Listen:Address {Ports.FindAddress()}";
        application.Start(listen);
        await application.ExpectAsync("Application started");
        application.Start($"--call you {listen}");
        await application.ExpectAsync("Hello you (after 0 others)");
    }

    [Fact]
    public async Task ClusterTemplate_CallsAWorkerThroughTheDirector()
    {
        using var application = new Application(await Sources.ReadAllAsync("templates/content/rpcnet-cluster"));
        var director = Ports.FindAddress();
        application.Start($"--role director --RpcNet:Listen:Address {director}");
        application.Start($"--role worker --RpcNet:Cluster:Seeds:0 {director} --RpcNet:Cluster:Tags:label ada");
        application.Start($"--role client --RpcNet:Director {director}");
        await application.ExpectAsync("says ada");
    }

    [Theory]
    [InlineData("samples/ClusterTutorial")]
    [InlineData("docs/tutorial.md")]
    public async Task Tutorial_WorkerIsKilled_AnotherTakesOver(string source)
    {
        using var application = new Application(source.EndsWith(".md", StringComparison.Ordinal)
            ? [.. (await Sources.ReadCodeAsync(source)).Select(static (code, i) => ($"{i}.cs", code))]
            : await Sources.ReadAllAsync(source));
        if (!TestRun.IsSweep)
        {
            // It has compiled, and TestingGuide_Passes plays the story in memory.
            return;
        }

        var director = $"DIRECTOR_ADDR={Ports.FindAddress()}";
        application.Start($"--role director {director}");
        var first = application.Start($"--role worker {director} WORKER_LABEL=a WORKER_ADDR=127.0.0.1:0");
        await application.ExpectAsync("Node a joined");
        application.Start($"--role client {director}");
        await application.ExpectAsync("completed by worker: a");
        application.Start($"--role worker {director} WORKER_LABEL=b WORKER_ADDR=127.0.0.1:0");
        await application.ExpectAsync("Node b joined");
        first.Kill();
        await application.ExpectAsync("completed by worker: b");
    }

    /// <summary>The page's two blocks are parts of these files.</summary>
    [Theory]
    [InlineData("Hosting.RpcTestHostTests", "Echo_WithItsWorkReplaced_AnswersAtOnce")]
    [InlineData("Cluster.TutorialFailoverTests", "Client_ItsWorkerIsKilled_GoesOnWithTheOther")]
    public async Task TestingGuide_Passes(string type, string method)
    {
        var files = await Sources.ReadAllAsync("samples/ClusterTutorial", "tests/RpcNet.Testing.Tests/Support", $"tests/RpcNet.Testing.Tests/{type.Replace('.', '/')}.cs");
        var sources = files.Where(static f => !f.Path.EndsWith("Program.cs", StringComparison.Ordinal)).Append(("Xunit.cs", "global using Xunit;"));
        var tests = Assembly.Load(Compiler.Emit(method, sources)).GetType($"RpcNet.Testing.Tests.{type}")!;
        await (Task)tests.GetMethod(method)!.Invoke(Activator.CreateInstance(tests), null)!;
    }
}
