namespace RpcNet.Compatibility.Tests.Support;

/// <summary>A process that runs the probe "member", which has the list of commands.</summary>
internal sealed class Member : IDisposable
{
    private readonly ChildProcess _process;
    private readonly string _binaries;

    /// <param name="installation">The program and its libraries.</param>
    /// <param name="folder">The home folder. Members that share it trust each other.</param>
    /// <param name="settings">"Key=value" below the section RpcNet.</param>
    /// <param name="variables">The environment variables that name the job and its store.</param>
    public Member(Installation installation, string folder, string[] settings, Dictionary<string, string>? variables = null)
    {
        var start = installation.Prepare("member", folder, settings);
        start.RedirectStandardInput = true;
        foreach (var (name, value) in variables ?? [])
        {
            start.Environment[name] = value;
        }

        _binaries = installation.Binaries;
        _process = new ChildProcess(start);
    }

    public async Task<string> AskAsync(string command)
    {
        await _process.Input.WriteLineAsync(command);
        var answer = await _process.ReadLineAsync(TimeSpan.FromMinutes(2));
        Assert.True(answer is not null, $"The member ended instead of answering '{command}'.");
        return answer["answer: ".Length..];
    }

    /// <summary>Repeats a command until the answer is accepted, and returns that answer.</summary>
    public async Task<string> WaitAsync(string command, Func<string, bool> accepts)
    {
        var answer = "";
        await Eventually.True(TryAsync, () => $"The answer to '{command}' is still '{answer}'.");
        return answer;

        async Task<bool> TryAsync()
        {
            answer = await AskAsync(command);
            return accepts(answer);
        }
    }

    public Task WaitAsync(string command, string expected) => WaitAsync(command, answer => answer == expected);

    public void Dispose()
    {
        _process.KillAsync().GetAwaiter().GetResult();
        _process.Dispose();
        TestContext.Current.TestOutputHelper?.WriteLine($"The log of the member in {_binaries}:\n{_process.StandardError}");
    }
}
