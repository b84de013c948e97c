using System.Text;

namespace RpcNet.Cli.Commands;

/// <summary>Keeps the console's code page from changing characters. Windows' default has only 256 of them.</summary>
internal static class ConsoleEncoding
{
    /// <summary>Call it before the console is used. Redirected input is left to <see cref="PipedInput"/>.</summary>
    public static void Choose()
    {
        // With UTF-16, .NET passes characters to the console as they are. UTF-8 would change the code page of the
        // user's shell too.
        if (OperatingSystem.IsWindows())
        {
            Console.InputEncoding = Encoding.Unicode;
            Console.OutputEncoding = Encoding.Unicode;
        }

        if (Console.IsOutputRedirected)
        {
            Console.SetOut(CreateUtf8Writer(Console.OpenStandardOutput()));
        }

        if (Console.IsErrorRedirected)
        {
            Console.SetError(CreateUtf8Writer(Console.OpenStandardError()));
        }
    }

    private static StreamWriter CreateUtf8Writer(Stream stream) =>
        new(stream, new UTF8Encoding(encoderShouldEmitUTF8Identifier: false)) { AutoFlush = true };
}
