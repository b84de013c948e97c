using System.Reflection;

namespace RpcNet.Compatibility.App.Support;

/// <summary>Runs <c>rpcnet</c> through its entry point, one command at a time. A process for each command would take a minute more.</summary>
internal static class Tool
{
    public static Assembly Assembly { get; } = Assembly.Load("rpcnet");

    public static async Task<(int Code, string Output, string Errors)> TryAsync(string commandLine)
    {
        var (output, errors) = (new StringWriter(), new StringWriter());
        var before = (Console.Out, Console.Error);
        Console.SetOut(output);
        Console.SetError(errors);
        try
        {
            var arguments = commandLine.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            var code = await Task.Factory.StartNew(() => (int)Assembly.EntryPoint!.Invoke(null, [arguments])!, TaskCreationOptions.LongRunning);
            return (code, output.ToString(), errors.ToString());
        }
        finally
        {
            Console.SetOut(before.Out);
            Console.SetError(before.Error);
        }
    }

    /// <summary>Returns the output of a command that must succeed.</summary>
    public static async Task<string> RunAsync(string commandLine)
    {
        var (code, output, errors) = await TryAsync(commandLine);
        return code == 0 ? output : throw new InvalidOperationException($"'rpcnet {commandLine}' ended with {code}: {output}{errors}");
    }
}
