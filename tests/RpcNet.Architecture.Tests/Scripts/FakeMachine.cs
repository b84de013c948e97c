using System.Diagnostics;

namespace RpcNet.Architecture.Tests.Scripts;

/// <summary>A copy of the scripts on a machine without QUIC library and ShellCheck. Its apt-get and sudo only record their arguments.</summary>
internal sealed class FakeMachine : IDisposable
{
    public const string Prompt = "[y/N] ";

    private static readonly string[] s_programs =
    [
        "awk", "basename", "bash", "cat", "chmod", "cut", "dirname", "env", "git", "grep", "head", "mkdir", "mktemp", "nice", "rm", "script", "sed", "setsid",
        "sort", "tail", "tee", "timeout", "uname",
    ];

    private readonly DirectoryInfo _root;

    public FakeMachine(bool isRoot = true, bool hasPasswordlessSudo = false)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && s_programs.All(static p => Find(p) is not null), "The test needs Linux with util-linux's script and setsid.");
        _root = Directory.CreateTempSubdirectory("rpcnet-scripts-");
        var bin = _root.CreateSubdirectory("bin").FullName;
        foreach (var program in s_programs)
        {
            File.CreateSymbolicLink(Path.Combine(bin, program), Find(program)!);
        }

        _root.CreateSubdirectory("eng/setup");
        _root.CreateSubdirectory("tests/RpcNet.Fake.Tests");
        foreach (var file in Scripts)
        {
            File.Copy(file, Path.Combine(_root.FullName, Path.GetRelativePath(Repository.Root, file)));
        }

        // It downloads into the checkout, which doesn't change the system.
        Write("eng/setup/interop.sh", "true");
        Write("bin/apt-get", """echo "$*" >>"$HOME/apt-get.log" """);
        Write("bin/id", isRoot ? "echo 0" : "echo 1000");
        Write("bin/sudo", $"""[[ $1 == -n ]] || echo "Password:"; shift; {(hasPasswordlessSudo ? "\"$@\"" : "false")}""");
        Write("bin/dpkg-query", "false");
        Write("bin/ldconfig", "true");
        Write("bin/dotnet", "echo \"${OUTPUT-}\"; echo 'Total: 1, Errors: 0, Failed: 0, Skipped: 0, Not Run: 0, Time: 0s'; exit ${CODE-0}");
    }

    /// <summary>The repository's scripts.</summary>
    public static IEnumerable<string> Scripts =>
        from folder in (string[])["", "eng", "eng/setup"]
        from file in Directory.GetFiles(Path.Combine(Repository.Root, folder), "*.sh")
        select file;

    /// <summary>The arguments of each call of apt-get.</summary>
    public string[] AptCalls => File.Exists(AptLog) ? File.ReadAllLines(AptLog) : [];

    private string AptLog => Path.Combine(_root.FullName, "apt-get.log");

    /// <summary>Runs a command at a pseudo-terminal, and types the answer at each prompt.</summary>
    public Task<(int Code, string Output)> RunAtTerminalAsync(string command, string answer) => RunAsync("script", ["-qec", command, "/dev/null"], answer);

    /// <summary>Runs a command in a session of its own, which has no terminal even if the tests have one.</summary>
    public Task<(int Code, string Output)> RunWithoutTerminalAsync(string command) => RunAsync("setsid", ["--wait", "bash", "-c", $"{command} 2>&1"], "");

    public void Dispose() => _root.Delete(recursive: true);

    private static string? Find(string program) =>
        Environment.GetEnvironmentVariable("PATH")?.Split(':').Select(folder => Path.Combine(folder, program)).FirstOrDefault(File.Exists);

    private async Task<(int Code, string Output)> RunAsync(string program, string[] arguments, string answer)
    {
        var start = new ProcessStartInfo(Find(program)!, arguments) { WorkingDirectory = _root.FullName, RedirectStandardInput = true };
        start.Environment.Clear();
        start.Environment["HOME"] = start.Environment["TMPDIR"] = _root.FullName;
        start.Environment["PATH"] = Path.Combine(_root.FullName, "bin");
        start.Environment["SHELL"] = Find("bash");
        await using var process = new ChildProcess(start);
        var limit = TimeSpan.FromMinutes(2);
        var answered = 0;
        while (await process.WaitForOutputAsync(IsAsking, "a question or its last line", limit))
        {
            answered = process.StandardOutput.Length;
            await process.Input.WriteLineAsync(answer);
        }

        return (await process.ExitAsync(limit), process.StandardOutput.ReplaceLineEndings("\n"));

        bool IsAsking() => process.StandardOutput[answered..].EndsWith(Prompt, StringComparison.Ordinal);
    }

    private void Write(string name, string body)
    {
        var path = Path.Combine(_root.FullName, name);
        File.WriteAllText(path, $"#!/usr/bin/env bash\n{body}\n");
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
    }
}
