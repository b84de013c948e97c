using System.CommandLine;
using System.Security.Cryptography;
using RpcNet.Hosting;
using RpcNet.Hosting.Admin;

namespace RpcNet.Cli.Commands;

internal static class Actions
{
    /// <summary>Sets what a command does. Expected failures become one line and an exit code.</summary>
    public static Command Runs(this Command command, Func<ParseResult, TextWriter, int> action)
    {
        command.SetAction(result =>
        {
            try
            {
                return action(result, result.InvocationConfiguration.Output);
            }
            catch (Exception e) when (Explain(e) is { } failure)
            {
                return Report(result, failure);
            }
        });
        return command;
    }

    /// <summary>Sets what a command does that waits for something, such as a server. Ctrl+C cancels the token.</summary>
    public static Command RunsAsync(this Command command, Func<ParseResult, ToolConsole, CancellationToken, Task<int>> action)
    {
        command.SetAction(async (result, token) =>
        {
            try
            {
                return await action(result, (ToolConsole)result.InvocationConfiguration, token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (token.IsCancellationRequested)
            {
                return ExitCodes.Interrupted;
            }
            catch (Exception e) when (Explain(e) is { } failure)
            {
                return Report(result, failure);
            }
        });
        return command;
    }

    private static int Report(ParseResult result, (int Code, string Message) failure)
    {
        result.InvocationConfiguration.Error.WriteLine($"rpcnet: {failure.Message}");
        return failure.Code;
    }

    private static (int Code, string Message)? Explain(Exception e) => e switch
    {
        UsageException => (ExitCodes.Usage, e.Message),
        RpcFaultException fault => (ExitCodes.Of(fault.Status), $"{fault.Status}: {FaultText.Of(fault)}{Advice.For(fault)}"),
        ArgumentException argument => (ExitCodes.Failed, UsageException.MessageOf(argument)),
        IOException or UnauthorizedAccessException or CryptographicException or RpcNetStartupException => (ExitCodes.Failed, e.Message),
        _ => null,
    };
}
