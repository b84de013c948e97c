using System.Text;

namespace RpcNet.Cli.Commands;

/// <summary>Keeps the console's code page from changing characters. Windows' default has only 256 of them.</summary>
internal static class ConsoleEncoding
{
    /// <summary>
    /// Whether JSON must be ASCII. PowerShell decodes a program's output with the console's code page, so it would
    /// misread UTF-8. JSON's escapes mean the same in both.
    /// </summary>
    public static bool NeedsAsciiJson { get; private set; }

    /// <summary>Call it before the console is used. Redirected input is left to <see cref="TextInput"/>.</summary>
    public static void Choose()
    {
        if (Console.IsOutputRedirected && !KeepsStrings(Console.Out))
        {
            NeedsAsciiJson = OperatingSystem.IsWindows() && Console.OutputEncoding.CodePage != Encoding.UTF8.CodePage;
            Console.SetOut(CreateUtf8Writer(Console.OpenStandardOutput()));
        }

        if (Console.IsErrorRedirected && !KeepsStrings(Console.Error))
        {
            Console.SetError(CreateUtf8Writer(Console.OpenStandardError()));
        }

        // With UTF-16, .NET passes characters to the console as they are. UTF-8 would change the code page of the
        // user's shell too. Writers that were set stay as they are.
        if (OperatingSystem.IsWindows())
        {
            Console.InputEncoding = Encoding.Unicode;
            Console.OutputEncoding = Encoding.Unicode;
        }
    }

    /// <summary>A program that runs the tool in its own process may have set a StringWriter.</summary>
    private static bool KeepsStrings(TextWriter writer) => writer.Encoding.CodePage == Encoding.Unicode.CodePage;

    private static StreamWriter CreateUtf8Writer(Stream stream) =>
        new(stream, new UTF8Encoding(encoderShouldEmitUTF8Identifier: false)) { AutoFlush = true };
}
