using System.CommandLine;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using RpcNet.Cli.Commands;
using RpcNet.Descriptions;
using RpcNet.Descriptions.Internal;

namespace RpcNet.Cli.Services;

/// <summary>Converts the JSON that a user gives on the command line, in a file or in the input to the payloads of a method.</summary>
internal sealed class JsonInput(RpcMethodDescription method, ToolConsole console)
{
    public bool TakesStream => method.Kind is RpcMethodKind.ClientStreaming or RpcMethodKind.Bidirectional;

    public static Argument<string?> CreateArgument() => new("JSON")
    {
        Description = "The arguments, such as '{\"id\":1}'. @FILE reads them from a file, - from the input. A method without parameters needs none.",
        DefaultValueFactory = static _ => null,
    };

    /// <summary>Reads the arguments of a call.</summary>
    /// <param name="argument">The value of <see cref="CreateArgument"/>.</param>
    /// <param name="cancellationToken">Ends the wait for the input.</param>
    /// <exception cref="UsageException">The text isn't JSON, or doesn't match the method.</exception>
    public async Task<ReadOnlyMemory<byte>> ReadRequestAsync(string? argument, CancellationToken cancellationToken)
    {
        if (argument == "-" && TakesStream)
        {
            return method.CreateExampleRequest() is not { } example ? default
                : throw new UsageException($"{method} reads a stream from the input, so its arguments can't come from there as well. Write them here: '{example}'");
        }

        var (text, name) = argument switch
        {
            "-" => (await ReadInputAsync(console.Input.ReadToEnd, cancellationToken).ConfigureAwait(false), "The input"),
            ['@', .. var file] => (await ReadFileAsync(file, cancellationToken).ConfigureAwait(false), file),
            _ => (argument, null),
        };
        try
        {
            var source = name is not null ? JsonSource.ParseFile(text!, name)
                : string.IsNullOrEmpty(text) ? new JsonSource(default)
                : JsonSource.ParseTyped(text, "The JSON");
            return Convert(source, method.WriteRequest);
        }
        catch (JsonException e)
        {
            var quotes = name is null && e.InnerException is JsonException ? " In a shell, put single quotes around the whole, or use @FILE." : "";
            throw Explain(e, method.CreateExampleRequest(), quotes);
        }
    }

    /// <summary>Reads a message from each line until the input ends. Empty lines are skipped.</summary>
    /// <exception cref="UsageException">A line isn't JSON, or doesn't match the method.</exception>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadStreamAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        for (var number = 1; await ReadInputAsync(console.Input.ReadLine, cancellationToken).ConfigureAwait(false) is { } line; number++)
        {
            if (ConvertLine(line, number) is { } message)
            {
                yield return message;
            }
        }
    }

    private static UsageException Explain(JsonException mistake, string? example, string advice = "") =>
        new($"{mistake.Message.TrimEnd('.')}.{advice}{(example is null ? "" : $" An example: '{example}'")}");

    private static async Task<string> ReadFileAsync(string file, CancellationToken cancellationToken)
    {
        if (file.Length == 0 || Directory.Exists(file))
        {
            throw new UsageException($"'@{file}' must name a file, such as @order.json.");
        }

        using var reader = TextInput.Open(File.OpenRead(file));
        return await ReadTextAsync(reader.ReadToEnd, file, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Reading from a terminal can't be cancelled, so a cancelled read is left behind.</summary>
    private static async Task<T> ReadTextAsync<T>(Func<T> read, string name, CancellationToken cancellationToken)
    {
        try
        {
            return await Task.Run(read, CancellationToken.None).WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (DecoderFallbackException)
        {
            throw new UsageException($"{name} isn't valid UTF-8. Save the text as UTF-8.");
        }
    }

    private ReadOnlyMemory<byte>? ConvertLine(string line, int number)
    {
        try
        {
            return JsonSource.ParseLine(line, number) is { } source ? Convert(source, method.WriteInput) : default(ReadOnlyMemory<byte>?);
        }
        catch (JsonException e)
        {
            throw Explain(e, method.CreateExampleInput());
        }
    }

    private ReadOnlyMemory<byte> Convert(JsonSource source, Func<JsonSource, ReadOnlyMemory<byte>> write)
    {
        var payload = write(source);
        foreach (var warning in source.Warnings)
        {
            console.Error.WriteLine($"rpcnet: warning: {warning}.");
        }

        return payload;
    }

    private async Task<string?> ReadInputAsync(Func<string?> read, CancellationToken cancellationToken)
    {
        var text = await ReadTextAsync(read, "The input", cancellationToken).ConfigureAwait(false);
        var isTyped = console.Input is not StreamReader;
        if (isTyped && GarbledText.Explain(text ?? "", "The input") is { } complaint)
        {
            throw new UsageException(complaint);
        }

        return text;
    }
}
