using System.Buffers;
using Nerdbank.MessagePack;

namespace RpcNet.Framing;

/// <summary>The keys of an extension that only some faults have. They're kept apart so that they don't enlarge every call.</summary>
internal sealed record FaultData
{
    public static FaultData None { get; } = new();

    public ReadOnlyMemory<byte> Details { get; init; }

    public SerializedError? Error { get; init; }

    public IReadOnlyDictionary<string, string[]>? Invalid { get; init; }

    /// <summary>The number of keys.</summary>
    public int Count => (Details.IsEmpty ? 0 : 1) + (Error is null ? 0 : 1) + (Invalid is { Count: > 0 } ? 1 : 0);

    public void Write(ref MessagePackWriter writer)
    {
        if (!Details.IsEmpty)
        {
            writer.Write(ExtensionKey.Details);
            writer.Write(Details.Span);
        }

        if (Error is not null)
        {
            writer.Write(ExtensionKey.Error);
            WriteError(ref writer, Error);
        }

        if (Invalid is { Count: > 0 })
        {
            writer.Write(ExtensionKey.Invalid);
            writer.WriteMapHeader(Invalid.Count);
            foreach (var (path, messages) in Invalid)
            {
                writer.Write(path);
                writer.WriteArrayHeader(messages?.Length ?? 0);
                foreach (var message in messages ?? [])
                {
                    writer.Write(message ?? "");
                }
            }
        }
    }

    /// <summary>Returns a copy with the value of a key.</summary>
    public FaultData Read(int key, ref MessagePackReader reader) => key switch
    {
        ExtensionKey.Details => this with { Details = reader.ReadBytes()?.ToArray() },
        ExtensionKey.Error => this with { Error = ReadError(ref reader) },
        _ => this with { Invalid = ReadInvalid(ref reader) },
    };

    private static void WriteError(ref MessagePackWriter writer, SerializedError error)
    {
        writer.WriteArrayHeader(3);
        writer.Write(error.Name);
        writer.Write(error.BaseMessage);
        if (error.Members is null)
        {
            writer.WriteNil();
            return;
        }

        writer.WriteMapHeader(error.Members.Count);
        foreach (var (name, payload) in error.Members)
        {
            writer.Write(name);
            writer.Write(payload.AsSpan());
        }
    }

    private static SerializedError ReadError(ref MessagePackReader reader)
    {
        if (reader.ReadArrayHeader() != 3)
        {
            throw new RpcProtocolException("A declared error isn't an array of three values.");
        }

        var (name, baseMessage) = (ReadText(ref reader), reader.ReadString());
        if (reader.TryReadNil())
        {
            return new(name);
        }

        var members = new Dictionary<string, byte[]>();
        for (var count = reader.ReadMapHeader(); count > 0; count--)
        {
            members[ReadText(ref reader)] = reader.ReadBytes()?.ToArray() ?? [];
        }

        return new(name, members, baseMessage);
    }

    private static Dictionary<string, string[]> ReadInvalid(ref MessagePackReader reader)
    {
        var invalid = new Dictionary<string, string[]>();
        for (var paths = reader.ReadMapHeader(); paths > 0; paths--)
        {
            var (path, messages) = (ReadText(ref reader), new List<string>());
            for (var count = reader.ReadArrayHeader(); count > 0; count--)
            {
                messages.Add(ReadText(ref reader));
            }

            invalid[path] = [.. messages];
        }

        return invalid;
    }

    private static string ReadText(ref MessagePackReader reader) => reader.ReadString() ?? throw new RpcProtocolException("A text in a fault's data is nil.");
}
