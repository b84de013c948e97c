using System.Collections.Frozen;
using System.Net;
using System.Text;
using RpcNet.Input;

namespace RpcNet.Cluster.Agents;

/// <summary>One connection of an agent.</summary>
/// <param name="Name">The agent's name. Two processes can have it, as during a deployment.</param>
/// <param name="Process">A random number that stands for the agent's process.</param>
/// <param name="Sequence">Grows with each connection of the process.</param>
/// <param name="Tags">The tags that the agent claims.</param>
internal sealed record AgentRecord(string Name, int Process, int Sequence, IReadOnlyList<KeyValuePair<string, string>> Tags)
{
    public const string NameTag = "name";
    public const string NameRule = "must have 1 to 64 letters, digits, '.', '-' or '_'";

    private const int MaxTagBytes = 512;

    public string Id { get; } = $"{Name}/{Process:x8}";

    /// <summary>The agent's address as its hub sees it.</summary>
    public IPEndPoint Address { get; init; } = new(IPAddress.Any, 0);

    /// <summary>When the hub accepted the connection.</summary>
    public DateTimeOffset Since { get; init; }

    /// <summary>Null until a hub has accepted the agent.</summary>
    public CertificateTerm? Certificate { get; init; }

    /// <summary>Such a word means the same wherever it stands in a tag expression.</summary>
    public static bool IsName(string text) =>
        text.Length is > 0 and <= NodeId.MaxLength && text.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');

    /// <returns>Why no agent can have these tags; null if they're well-formed.</returns>
    public static string? CheckTags(IEnumerable<KeyValuePair<string, string>> tags)
    {
        var names = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        var size = 0;
        foreach (var (key, value) in tags)
        {
            var isNew = names.Add(key);
            size += key.Length + Encoding.UTF8.GetByteCount(value ?? "") + 2;
            var problem = size > MaxTagBytes ? $"doesn't fit: all tags together may take {MaxTagBytes} bytes"
                : !IsName(key.Replace('/', '.')) ? NameRule
                : key.Equals(NameTag, StringComparison.OrdinalIgnoreCase) ? "is reserved for the agent's name"
                : !isNew ? "appears twice"
                : value is null || value.Any(char.IsControl) ? "needs a value without control characters"
                : null;
            if (problem is not null)
            {
                return $"the tag '{RpcText.ToPrintable(key)}' {problem}";
            }
        }

        return null;
    }

    public static AgentRecord Read(BinaryReader fields)
    {
        var tags = new List<KeyValuePair<string, string>>();
        var record = new AgentRecord(fields.ReadString(), fields.ReadInt32(), fields.ReadInt32(), tags);
        for (int left = fields.ReadByte(); left > 0; left--)
        {
            tags.Add(new(fields.ReadString(), fields.ReadString()));
        }

        return record;
    }

    public void Write(BinaryWriter writer)
    {
        writer.Write(Name);
        writer.Write(Process);
        writer.Write(Sequence);
        writer.Write((byte)Tags.Count);
        foreach (var (key, value) in Tags)
        {
            writer.Write(key);
            writer.Write(value);
        }
    }

    /// <summary>The tags that callers select by.</summary>
    public FrozenDictionary<string, string> FreezeTags() => TagText.Freeze(Tags.Append(new(NameTag, Name)));
}
