using RpcNet.Cli.Commands;

namespace RpcNet.Cli.Tests;

/// <summary>Runs the tool in a folder of its own.</summary>
internal sealed class Tool : IDisposable
{
    public string Folder { get; } = Directory.CreateTempSubdirectory("rpcnet-cli-").FullName;

    public string PathOf(string name) => Path.Combine(Folder, name);

    /// <summary>Runs <c>rpcnet certs</c> with authorities in the test's folder.</summary>
    public Task<ToolResult> CertsAsync(params string[] arguments) => RunAsync(["certs", "--authorities", PathOf("authorities"), .. arguments]);

    /// <summary>Runs the tool as if its output went to a file.</summary>
    public static Task<ToolResult> RunAsync(params string[] arguments) => RunAsync(arguments, input: TextReader.Null);

    /// <summary>Runs the tool with an input.</summary>
    public static async Task<ToolResult> RunAsync(
        string[] arguments, TextReader input, bool isTerminal = false, TextWriter? output = null, CancellationToken? interruption = null)
    {
        output ??= new StringWriter();
        var errors = new StringWriter();
        var console = new ToolConsole { Output = output, Error = errors, Input = input, IsTerminal = isTerminal, IsErrorTerminal = false };
        var code = await Program.RunAsync(arguments, console, interruption ?? TestContext.Current.CancellationToken);
        return new ToolResult(code, output.ToString()!, errors.ToString());
    }

    public void Dispose() => Directory.Delete(Folder, recursive: true);
}

internal readonly record struct ToolResult(int Code, string Output, string Errors);
