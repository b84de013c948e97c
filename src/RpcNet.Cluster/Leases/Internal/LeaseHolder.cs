namespace RpcNet.Cluster.Leases;

/// <summary>What <see cref="LeaseRecord.Holder"/> says, with spaces between the fields. A stored record may have only the first.</summary>
/// <param name="Process">The node's id, a slash and a random text.</param>
/// <param name="Cluster">The cluster's name.</param>
/// <param name="Name">The singleton's name, since a store may ignore case.</param>
/// <param name="Class">The class that the name was taken from; null if the application has chosen the name.</param>
internal sealed record LeaseHolder(string Process, string? Cluster, string? Name, string? Class)
{
    public string NodeId => Process[..Math.Max(0, Process.LastIndexOf('/'))];

    public static LeaseHolder Parse(string text)
    {
        var fields = text.Split(' ');
        return new LeaseHolder(fields[0], Field(1), Field(2), Field(3));

        string? Field(int index) => index < fields.Length ? Uri.UnescapeDataString(fields[index]) : null;
    }

    public override string ToString() =>
        string.Join(' ', new[] { Cluster, Name, Class }.OfType<string>().Select(Uri.EscapeDataString).Prepend(Process));
}
