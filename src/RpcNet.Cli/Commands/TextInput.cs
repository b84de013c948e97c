using System.Text;

namespace RpcNet.Cli.Commands;

/// <summary>Opens files and piped input as text.</summary>
internal static class TextInput
{
    /// <summary>It must have a byte order mark. Otherwise the reader replaces it with a lenient encoding when it finds one.</summary>
    private static readonly UTF8Encoding s_strictUtf8 = new(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true);

    /// <summary>Reads UTF-8, or the encoding that a byte order mark names. Other bytes throw <see cref="DecoderFallbackException"/>.</summary>
    public static StreamReader Open(Stream stream) => new(stream, s_strictUtf8);
}
